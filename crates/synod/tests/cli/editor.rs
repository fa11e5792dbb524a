//! `synod text`: a person takes part with an editor, here a script.

use crate::common::child::{bin_dir, git};
use crate::house::House;
use std::path::Path;

/// A program for `$EDITOR`. `synod` in it is the tested program.
fn editor(house: &House, script: &str) -> String {
    let file = house.path().join("editor.sh");
    std::fs::write(&file, format!("set -e\nPATH={}:$PATH\n{script}", bin_dir().display())).unwrap();
    format!("sh {}", file.display())
}

#[test]
fn a_person_edits_a_text_while_an_agent_edits_it_too() {
    let house = House::open();
    let file = house.path().join("plan.md");
    std::fs::write(&file, "# Plan\n\nHeron builds.\n\nWren paints.\n").unwrap();
    // The second save comes when the first one has arrived and an agent has edited the text. The editor does not show that.
    let script = r#"
        sed -i 's/builds/builds the door/' "$1"
        until synod text read plan.md | grep -q 'the door'; do sleep 0.02; done
        synod text replace plan.md --as wren --edits '[{"old_text":"paints","new_text":"paints the wall"}]'
        grep -q 'Wren paints\.' "$1"
        sed -i 's/Plan/The plan/' "$1"
    "#;
    let mut edit = house.command(&["text", "edit", "plan.md", "--json"]);
    let out = edit.env("EDITOR", editor(&house, script)).env_remove("VISUAL").output().unwrap();
    assert!(out.status.success(), "{out:?}");
    let both = "# The plan\n\nHeron builds the door.\n\nWren paints the wall.\n";
    assert_eq!(house.run(&["text", "read", "plan.md"]).out, both);
    assert_eq!(std::fs::read_to_string(&file).unwrap(), both, "the file was the text, so it gets the result");
    let last = String::from_utf8_lossy(&out.stdout).lines().last().unwrap().to_owned();
    assert!(last.contains(r#""saves":2"#) && last.contains(r#""merged":1"#), "{last}");
    // A file with other content is not overwritten.
    std::fs::write(&file, "mine").unwrap();
    let mut edit = house.command(&["text", "edit", "plan.md"]);
    let out = edit.env("VISUAL", editor(&house, r#"echo more >> "$1""#)).output().unwrap();
    assert!(
        out.status.success() && String::from_utf8_lossy(&out.stderr).contains("stays as it is"),
        "{out:?}"
    );
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "mine");
}

#[test]
fn what_was_typed_is_kept_if_the_node_is_gone() {
    let mut house = House::open();
    house.json(&["text", "write", "t", "--content", "one"]);
    let script = format!("kill -9 {}\necho two > \"$1\"", house.about()["pid"]);
    let mut edit = house.command(&["text", "edit", "t", "--patience", "100ms"]);
    let out = edit.env("VISUAL", editor(&house, &script)).output().unwrap();
    let said = String::from_utf8_lossy(&out.stderr).into_owned();
    let (_, kept) = said.split_once("your text is kept in ").unwrap_or_else(|| panic!("{out:?}"));
    let kept = Path::new(kept.lines().next().unwrap());
    assert_eq!((out.status.code(), std::fs::read_to_string(kept).unwrap().as_str()), (Some(4), "two\n"));
    std::fs::remove_dir_all(kept.parent().unwrap()).unwrap();
    house.kill();
}

#[test]
fn a_text_is_written_from_files_and_read_as_it_is() {
    let house = House::open();
    std::fs::write(house.path().join("a.txt"), "one\r\ntwo").unwrap();
    let first = house.json(&["text", "write", "t", "a.txt"])["version"].to_string();
    assert_eq!(house.run(&["text", "read", "t"]).out, "one\r\ntwo");
    assert_eq!(house.fed(&["text", "write", "t", "-", "--base", &first], b"three\n").exit, 0);
    assert_eq!(house.run(&["text", "read", "t"]).out, "three\n");
    assert_eq!(house.run(&["text", "read", "t", "--version", &first]).out, "one\r\ntwo");
    let none = house.run(&["text", "write", "t"]);
    assert!(none.exit == 2 && none.err.contains("give a FILE"), "{none:?}");
}

#[test]
fn an_edited_file_is_never_lost_or_mixed() {
    let house = House::open();
    let (docs, file) = (house.path().join("docs"), house.path().join("docs/plan.md"));
    std::fs::create_dir(&docs).unwrap();
    git(house.path(), &["init", "--quiet"]);
    let edit = |script: &str| {
        let mut edit = house.command(&["text", "edit", "plan.md", "--space", "default"]);
        edit.current_dir(&docs).env("VISUAL", editor(&house, script)).output().unwrap()
    };
    // A new file is named like an existing one, from the root of the repository.
    let out = edit(r#"echo 'Hello wrld.' > "$1"; sleep 1.1"#);
    assert!(out.status.success(), "{out:?}");
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "Hello wrld.\n");
    assert_eq!(house.json(&["text", "list", "--space", "default"])["texts"][0]["text"], "docs/plan.md");
    // Both correct the same word, and the file changes meanwhile.
    let script = r#"
        synod text replace docs/plan.md --space default --as wren --edits '{"old_text":"wrld","new_text":"world"}'
        echo 'Hello world.' > "$1"
        echo 'from git pull' > plan.md
    "#;
    let out = edit(script);
    assert!(
        out.status.success() && String::from_utf8_lossy(&out.stderr).contains("stays as it is"),
        "{out:?}"
    );
    assert_eq!(house.run(&["text", "read", "docs/plan.md", "--space", "default"]).out, "Hello world.\n");
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "from git pull\n");
    // An editor that does not start leaves no text.
    let mut none = house.command(&["text", "edit", "none.md", "--space", "default"]);
    let out = none.env("VISUAL", "no-such-editor").output().unwrap();
    assert_eq!(out.status.code(), Some(4), "{out:?}");
    assert_eq!(
        house.json(&["text", "list", "--space", "default"])["texts"].as_array().map(Vec::len),
        Some(1)
    );
}
