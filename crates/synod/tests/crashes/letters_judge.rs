//! Checks the log of the mail and the files of killed readers, with no code of the state machine.
//!
//! ```text
//!   a reader's file            what it means as the last line of a killed reader
//!   asks                       it was waiting, or an answer was on its way
//!   got MESSAGE FENCE FROM N   it got the lease on the message
//!   ack MESSAGE FENCE          it sent the acknowledgement: only the log knows whether it arrived
//!   acked MESSAGE FENCE        the acknowledgement was accepted
//!   late MESSAGE FENCE         the acknowledgement was refused
//! ```

use crate::ledger::Happened;
use crate::letters::{BOXES, SENDERS};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Word {
    Asks,
    Got,
    Ack,
    Acked,
    Late,
}

/// A line of a reader's file.
#[derive(Clone, Debug)]
pub struct Step {
    pub word: Word,
    pub message: u64,
    fence: u64,
    /// The sender, and the sender's number in the payload; only for `got`.
    body: Option<(String, u64)>,
}

/// Reads a reader's file. A last line without a line end was cut off by the kill and is ignored.
pub fn steps(file: &Path) -> Vec<Step> {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    let whole = text.rsplit_once('\n').map_or("", |(whole, _)| whole);
    whole.lines().map(step).collect()
}

fn step(line: &str) -> Step {
    let words: Vec<&str> = line.split(' ').collect();
    let number = |n: usize| words.get(n).map_or(0, |word| word.parse().unwrap());
    let word = match words[0] {
        "asks" => Word::Asks,
        "got" => Word::Got,
        "ack" => Word::Ack,
        "acked" => Word::Acked,
        "late" => Word::Late,
        other => panic!("{other} is no step: {line}"),
    };
    let body = (word == Word::Got).then(|| (words[3].to_owned(), number(4)));
    Step { word, message: number(1), fence: number(2), body }
}

/// A message according to the log.
#[derive(Debug, Default)]
struct Mail {
    to: String,
    /// The fence of the current lease; kept after the message is read.
    open: Option<u64>,
    /// All fences under which it was delivered.
    fences: Vec<u64>,
    is_read: bool,
}

/// Reads the events of the log in order and checks the rules.
#[derive(Default)]
pub struct Judge {
    mails: BTreeMap<u64, Mail>,
    /// Unread messages by mailbox, leased or not.
    unread: BTreeMap<String, BTreeSet<u64>>,
    /// The last message that was read in each mailbox.
    last_read: BTreeMap<String, u64>,
    /// The answers to senders: sender and number by message.
    sent: BTreeMap<u64, (&'static str, u64)>,
    seen: Seen,
}

/// Counts what happened, to see that the test has tried everything.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    read: usize,
    /// Messages that returned because of their lease, their reader's session, or a lost connection.
    after_lease: u64,
    after_session: u64,
    returned: u64,
    /// Messages that were leased to more than one reader process.
    in_two_hands: usize,
    /// Reader processes that died at each step.
    died_at: BTreeMap<Word, usize>,
    /// Readers that died at `ack` although the message was read: it must still be read only once.
    read_untold: usize,
}

impl Judge {
    pub fn of(events: &[Happened]) -> Judge {
        let mut judge = Judge::default();
        for (id, name, data) in events {
            if let Some(what) = name.strip_prefix("mail.") {
                judge.hear(id, what, data);
            }
        }
        judge.seen.read = judge.mails.values().filter(|mail| mail.is_read).count();
        judge
    }

    fn hear(&mut self, id: &str, what: &str, data: &Value) {
        let message = data["message"].as_u64().unwrap_or_else(|| panic!("{id}: {what} of no message"));
        if what == "sent" {
            let to = data["to"].as_str().unwrap_or_default().to_owned();
            let newest = self.mails.keys().next_back().copied().unwrap_or(0);
            assert!(newest < message, "{id}: {message} came after {newest}");
            self.unread.entry(to.clone()).or_default().insert(message);
            self.mails.insert(message, Mail { to, ..Mail::default() });
            return;
        }
        let mail = self.mails.get_mut(&message).unwrap_or_else(|| panic!("{id}: {what} of nothing sent"));
        assert!(!mail.is_read, "{id}: {what} of message {message}, which was read before");
        match what {
            "delivered" => {
                let fence = data["fence"].as_u64().unwrap();
                assert_eq!(
                    mail.open, None,
                    "{id}: message {message} is handed out before its lease has ended"
                );
                assert!(mail.fences.last().is_none_or(|last| *last < fence), "{id}: an old fence");
                mail.open = Some(fence);
                mail.fences.push(fence);
                let to = mail.to.clone();
                let earlier = self.unread[&to].range(..message);
                let overtaken: Vec<u64> =
                    earlier.filter(|earlier| self.mails[earlier].open.is_none()).copied().collect();
                assert!(
                    overtaken.is_empty(),
                    "{id}: message {message} overtakes {overtaken:?} in the box of {to}"
                );
            }
            "read" => {
                assert!(mail.open.is_some(), "{id}: message {message} was read by nobody");
                mail.is_read = true;
                let to = mail.to.clone();
                self.unread.entry(to.clone()).or_default().remove(&message);
                let before = self.last_read.insert(to, message).unwrap_or(0);
                assert!(before < message, "{id}: message {message} was read after {before}");
            }
            "expired" | "returned" | "nacked" => {
                assert!(mail.open.take().is_some(), "{id}: {what} of message {message}, which nobody had");
                match data["why"].as_str() {
                    Some("lease") => self.seen.after_lease += 1,
                    Some("session") => self.seen.after_session += 1,
                    Some(why) => panic!("{id}: {what} of message {message}: {why}"),
                    None => self.seen.returned += 1,
                }
            }
            other => panic!("{id}: {other} was not to happen here: {data}"),
        }
    }

    /// Checks the answers to senders: by sender and number, as (message, mailbox).
    pub fn agrees_with_senders(&mut self, told: &BTreeMap<(usize, u64), (u64, String)>) {
        for ((sender, n), (message, to)) in told {
            let mail = self
                .mails
                .get(message)
                .unwrap_or_else(|| panic!("the {n}th of {}, sent as {message}, is lost", SENDERS[*sender]));
            assert_eq!(mail.to, *to);
            self.sent.insert(*message, (SENDERS[*sender], *n));
        }
        // Messages of a sender are in a mailbox in the order of the answers.
        for (sender, name) in SENDERS.into_iter().enumerate() {
            for to in BOXES {
                let sent = told.range((sender, 0)..(sender + 1, 0));
                let mine: Vec<u64> =
                    sent.filter(|(_, (_, of))| of == to).map(|(_, (message, _))| *message).collect();
                assert!(mine.is_sorted(), "{name} to {to}: {mine:?}");
            }
        }
    }

    /// Checks the answers to readers, and that no message was read without an acknowledgement.
    pub fn agrees_with_readers(&mut self, hands: &Path) {
        // By message: the fence of the accepted acknowledgement, and those of all that were sent.
        let (mut acked, mut said) = (BTreeMap::<u64, u64>::new(), BTreeMap::<u64, Vec<u64>>::new());
        let (mut got, mut lives) = (BTreeMap::<u64, Vec<u64>>::new(), Vec::new());
        for entry in std::fs::read_dir(hands).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_str().unwrap().to_owned();
            let steps = steps(&path);
            let mut newest = 0;
            for Step { word, message, fence, body } in &steps {
                let at = format!("reader {name}: {word:?} {message} {fence}");
                if *word == Word::Asks {
                    continue;
                }
                let mail = self.mails.get(message).unwrap_or_else(|| panic!("{at}: of nothing sent"));
                assert!(name.starts_with(&format!("{} ", mail.to)), "{at}: for {}", mail.to);
                assert!(mail.fences.contains(fence), "{at}: the log knows of no such lease");
                let was_read = mail.is_read && mail.open == Some(*fence);
                match word {
                    Word::Asks => {}
                    Word::Got => {
                        assert!(newest < *fence, "{at}: after {newest}");
                        newest = *fence;
                        let (from, n) = body.as_ref().unwrap();
                        let sent = self.sent.get(message);
                        assert!(
                            sent.is_none_or(|sent| *sent == (from, *n)),
                            "{at}: {from} {n} instead of {sent:?}"
                        );
                        got.entry(*message).or_default().push(*fence);
                    }
                    Word::Ack => said.entry(*message).or_default().push(*fence),
                    Word::Acked => {
                        assert!(was_read, "{at}: by the log it is not read under it: {mail:?}");
                        let before = acked.insert(*message, *fence);
                        assert_eq!(before, None, "{at}: it was acknowledged twice");
                    }
                    Word::Late => assert!(!was_read, "{at}: by the log it is read: {mail:?}"),
                }
            }
            lives.push(steps);
        }
        for (message, fences) in &mut got {
            fences.sort_unstable();
            assert!(fences.is_sorted_by(|one, two| one < two), "message {message}: one lease in two hands");
            // From the files alone, without the log.
            let read = acked.get(message).copied().unwrap_or(u64::MAX);
            let newest = *fences.last().unwrap();
            assert!(newest <= read, "message {message} was read under {read} and handed out under {newest}");
        }
        for (message, mail) in self.mails.iter().filter(|(_, mail)| mail.is_read) {
            let times = said
                .get(message)
                .map_or(0, |said| said.iter().filter(|fence| Some(**fence) == mail.open).count());
            assert_eq!(times, 1, "message {message} is read, and so many said so: {mail:?}");
        }
        self.seen.in_two_hands = got.values().filter(|fences| fences.len() > 1).count();
        for last in lives.iter().filter_map(|steps| steps.last()) {
            *self.seen.died_at.entry(last.word).or_default() += 1;
            let is_read = self
                .mails
                .get(&last.message)
                .is_some_and(|mail| mail.is_read && mail.open == Some(last.fence));
            self.seen.read_untold += usize::from(last.word == Word::Ack && is_read);
        }
    }

    /// Checks that no message is left, and that every case has occurred.
    pub fn verdict(self, sent: usize) -> Seen {
        assert_eq!(self.seen.read, self.mails.len(), "all mail is read in the end");
        assert_eq!(sent, self.mails.len(), "what was sent under a key was sent once");
        let seen = self.seen;
        assert!(seen.after_lease > 0 && seen.after_session > 0, "nobody lost its mail: {seen:?}");
        assert!(seen.in_two_hands > 0, "nothing was handed on: {seen:?}");
        for word in [Word::Asks, Word::Got, Word::Ack, Word::Acked] {
            assert!(seen.died_at.contains_key(&word), "no reader died at {word:?}: {seen:?}");
        }
        seen
    }
}
