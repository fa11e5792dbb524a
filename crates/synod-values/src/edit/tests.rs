//! Tests of edits with random texts.

use super::*;
use synod_rig::random::Dice;

/// Random texts and edits.
trait Texts {
    fn text(&mut self, length: u64) -> String;
    fn edit(&mut self, text: &str) -> Edit;
    fn pair(&mut self) -> (String, Edit, Edit);
}

impl Texts for Dice {
    fn text(&mut self, length: u64) -> String {
        (0..length).map(|_| ['a', 'b', 'é', '\n', ' ', '𝄞', '漢'][self.below(7) as usize]).collect()
    }

    /// An edit that fits a text.
    fn edit(&mut self, text: &str) -> Edit {
        let mut left = length(text);
        let mut steps = Vec::new();
        for _ in 0..self.below(6) {
            let n = self.below(left + 1);
            steps.push(match self.below(3) {
                0 => {
                    let length = self.below(3);
                    Step::Insert(self.text(length).into())
                }
                1 => Step::Retain(n),
                _ => Step::Delete(n),
            });
            left -= if matches!(steps.last(), Some(Step::Insert(_))) { 0 } else { n };
        }
        steps.into_iter().collect()
    }

    /// A short text, and two edits of it.
    fn pair(&mut self) -> (String, Edit, Edit) {
        let size = self.below(12);
        let text = self.text(size);
        let (one, two) = (self.edit(&text), self.edit(&text));
        (text, one, two)
    }
}

/// The ranges that an edit deletes.
fn deleted(edit: &Edit) -> Vec<(u64, u64)> {
    let mut at = 0;
    let ranges = edit.steps().iter().filter_map(|step| match step {
        Step::Insert(_) => None,
        Step::Retain(n) => {
            at += n;
            None
        }
        Step::Delete(n) => {
            at += n;
            Some((at - n, at))
        }
    });
    ranges.collect()
}

fn edited(text: &str, edits: &[&Edit]) -> String {
    let mut text = Rope::from_str(text);
    edits.iter().for_each(|edit| edit.apply(&mut text).unwrap());
    text.to_string()
}

#[test]
fn two_edits_give_the_same_text_in_both_orders() {
    let mut dice = Dice(7);
    for _ in 0..100_000 {
        let (text, one, two) = dice.pair();
        let (after_two, after_one) = transform(&one, &two);
        assert_eq!(
            edited(&text, &[&one, &after_one]),
            edited(&text, &[&two, &after_two]),
            "{text:?}: {one:?}, {two:?}"
        );
    }
}

#[test]
fn a_composition_and_an_inverse_have_the_effect_of_their_parts() {
    let mut dice = Dice(8);
    for _ in 0..20_000 {
        let (text, one, _) = dice.pair();
        let after = edited(&text, &[&one]);
        let two = dice.edit(&after);
        assert_eq!(
            edited(&text, &[&one.compose(&two)]),
            edited(&after, &[&two]),
            "{text:?}: {one:?}, {two:?}"
        );
        assert_eq!(
            edited(&after, &[&one.invert(&Rope::from_str(&text)).unwrap()]),
            text,
            "{text:?}: {one:?}"
        );
    }
}

#[test]
fn the_first_of_two_insertions_at_one_place_stands_first() {
    let insert = |new: &str| [Step::Retain(1), Step::Insert(new.into())].into_iter().collect::<Edit>();
    let (_, second) = transform(&insert("1"), &insert("2"));
    assert_eq!(edited("ab", &[&insert("1"), &second]), "a12b");
}

#[test]
fn a_text_is_replaced_where_it_is_meant() {
    let text = "let a = 1;\nlet b = 1;\nlet c = 2;\n";
    let done = |old, new, near| replace(text, old, new, near).map(|made| edited(text, &[&made.edit]));
    assert_eq!(done("b = 1", "b = 3", None).unwrap(), "let a = 1;\nlet b = 3;\nlet c = 2;\n");
    assert_eq!(done("= 1", "= 4", None), Err(Unclear::Several(2, vec![1, 2])));
    assert_eq!(done("= 1", "= 4", Some(3)).unwrap(), "let a = 1;\nlet b = 4;\nlet c = 2;\n");
    assert_eq!(
        (done("d = 1", "", None), done("", "x", None)),
        (Err(Unclear::Missing), Err(Unclear::Missing))
    );
    assert_eq!(replace("aaa", "aa", "b", None), Err(Unclear::Several(2, vec![1])));
    assert_eq!(edited("漢aab漢", &[&replace("漢aab漢", "aa", "é", None).unwrap().edit]), "漢éb漢");
}

#[test]
fn a_quoted_line_break_matches_those_of_the_text() {
    let done = |text, old, new| replace(text, old, new, None).map(|made| edited(text, &[&made.edit]));
    assert_eq!(done("a\r\nb\r\n", "a\nb", "a\nc\nb").unwrap(), "a\r\nc\r\nb\r\n");
    assert_eq!(done("a\nb\n", "a\r\nb", ""), Err(Unclear::Missing));
}

#[test]
fn a_difference_touches_only_the_words_that_differ() {
    let (old, new) = ("one two, three.\nfour\nfive\n", "one 2, three!\nfour\nfive\nsix\n");
    let edit = diff(old, new);
    let deleted: u64 = deleted(&edit).iter().map(|(from, to)| to - from).sum();
    assert_eq!((edited(old, &[&edit]), deleted), (new.to_owned(), 4 + 6), "{edit:?}");
}

#[test]
fn any_text_can_be_replaced_by_any_other() {
    let mut dice = Dice(9);
    for _ in 0..20_000 {
        let (before, old, new, after) = (dice.below(5), dice.below(5) + 1, dice.below(6), dice.below(5));
        let [before, old, new, after] = [before, old, new, after].map(|size| dice.text(size));
        let text = format!("{before}{old}{after}");
        let expected = format!("{before}{new}{after}");
        assert_eq!(edited(&text, &[&diff(&text, &expected)]), expected);
        match replace(&text, &old, &new, None) {
            Ok(made) => assert_eq!(edited(&text, &[&made.edit]), expected),
            Err(unclear) => assert!(matches!(unclear, Unclear::Several(..)), "{text:?} contains {old:?}"),
        }
    }
}

#[test]
fn parts_know_which_edits_changed_them() {
    let steps = |steps: &[Step]| steps.iter().cloned().collect::<Edit>();
    let changed = |parts: &[(u64, u64, &str, &str)], other: &[Step]| {
        Passages::new(parts.iter().copied()).changed_by(&steps(other))
    };
    let word = [(0, 1, ".", ""), (2, 5, "old", "new"), (7, 8, ".", "")];
    assert_eq!(changed(&word, &[Step::Retain(3), Step::Insert("x".into())]), Some(3));
    assert_eq!(changed(&word, &[Step::Retain(1), Step::Delete(2)]), Some(2));
    assert_eq!(changed(&word, &[Step::Retain(4), Step::Delete(9)]), Some(4));
    // `old` becomes `olds`.
    assert_eq!(changed(&word, &[Step::Retain(5), Step::Insert("s".into())]), Some(5));
    for aside in [
        vec![Step::Retain(2), Step::Insert("x ".into())],
        vec![Step::Retain(5), Step::Insert(" x".into())],
        vec![Step::Retain(1), Step::Delete(1), Step::Retain(3), Step::Insert(".".into()), Step::Delete(1)],
    ] {
        assert_eq!(changed(&word, &aside), None, "{aside:?}");
    }
    // A part where something is only inserted.
    let place = [(2, 2, "", "new")];
    assert_eq!(changed(&place, &[Step::Retain(2), Step::Insert("new".into())]), Some(2));
    assert_eq!(changed(&place, &[Step::Retain(1), Step::Delete(2)]), Some(2));
    assert_eq!(changed(&place, &[Step::Retain(2), Step::Insert("other".into())]), None);
    assert_eq!(changed(&place, &[Step::Delete(2)]), None);
}

#[test]
fn texts_that_repeat_their_lines_are_compared_in_little_time() {
    // A comparison of each line with each other one would take hours.
    let mut dice = Dice(11);
    let mut text =
        |lines: u64| -> String { (0..lines).map(|_| ["a\n", "b\n", "\n"][dice.below(3) as usize]).collect() };
    let (old, new) = (text(200_000), text(200_000));
    assert_eq!(edited(&old, &[&diff(&old, &new)]), new);
}

#[test]
fn a_place_moves_with_its_text() {
    let mut dice = Dice(10);
    for _ in 0..20_000 {
        let (text, edit, _) = dice.pair();
        let gone = deleted(&edit);
        let deleted = |place: u64| gone.iter().any(|(from, to)| *from <= place && place < *to);
        for (place, char) in text.chars().enumerate().filter(|(place, _)| !deleted(*place as u64)) {
            let now = edit.moved(place as u64, true) as usize;
            assert_eq!(edited(&text, &[&edit]).chars().nth(now), Some(char), "{text:?} at {place}: {edit:?}");
        }
    }
    let insert: Edit = [Step::Retain(1), Step::Insert("xy".into())].into_iter().collect();
    assert_eq!((insert.moved(1, true), insert.moved(1, false)), (3, 1));
    let replace: Edit = [Step::Retain(1), Step::Insert("xy".into()), Step::Delete(1)].into_iter().collect();
    assert_eq!((replace.moved(1, true), replace.moved(2, false)), (1, 3));
}

#[test]
fn an_edit_has_one_form() {
    let steps = [
        Step::Retain(1),
        Step::Delete(1),
        Step::Insert("x".into()),
        Step::Delete(1),
        Step::Retain(0),
        Step::Retain(9),
    ];
    let edit: Edit = steps.into_iter().collect();
    assert_eq!(edit.steps(), [Step::Retain(1), Step::Insert("x".into()), Step::Delete(2)]);
    let mut text = Rope::from_str("ab");
    assert_eq!(edit.apply(&mut text), Err(Misfit::TooLong(2)));
    let long: Edit = [Step::Retain(u64::MAX), Step::Delete(u64::MAX)].into_iter().collect();
    assert_eq!((long.apply(&mut text), text.to_string().as_str()), (Err(Misfit::TooLong(2)), "ab"));
}

#[test]
fn positions_of_browsers_are_converted_and_split_characters_refused() {
    let text = Rope::from_str("a𝄞b");
    let steps = vec![Step::Retain(3), Step::Delete(1)];
    let edit = Edit::from_utf16(steps.clone(), &text).unwrap();
    assert_eq!((edited("a𝄞b", &[&edit]), edit.to_utf16(&text)), ("a𝄞".to_owned(), Ok(steps)));
    assert_eq!(Edit::from_utf16([Step::Retain(2), Step::Delete(1)], &text), Err(Misfit::Split(1)));
    assert_eq!(Edit::from_utf16([Step::Retain(5)], &text), Err(Misfit::TooLong(4)));
}

#[test]
fn a_line_that_is_inserted_before_a_replaced_word_does_not_split_its_line() {
    let text = "import os\nfoo()\n";
    let [rename, import] =
        ["import os\nbar()\n", "import os\nimport sys\nfoo()\n"].map(|new| diff(text, new));
    for (first, second) in [(&rename, &import), (&import, &rename)] {
        assert_eq!(edited(text, &[first, &second.after(first, false)]), "import os\nimport sys\nbar()\n");
    }
}
