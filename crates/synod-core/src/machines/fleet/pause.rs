//! Pauses of the space, of agents and of credentials. Queues keep their own, because they hand out the tasks.

use super::*;
use crate::machines::{Matter, Rank};
use crate::refusal;

/// What a pause is about: nothing given means the space.
pub(crate) fn target<'a>(
    queue: Option<&'a str>,
    agent: Option<&'a str>,
    credential: Option<&'a str>,
) -> Result<(Of, &'a str), Refusal> {
    let given = [(Of::Queue, queue), (Of::Agent, agent), (Of::Credential, credential)];
    let mut given = given.into_iter().filter_map(|(of, name)| Some((of, name?)));
    let first = given.next().unwrap_or((Of::Space, ""));
    match given.next() {
        None => Ok(first),
        Some(_) => Err(refusal::invalid(
            "give one of `queue`, `agent` and `credential`, or none for the whole space",
        )),
    }
}

impl Fleet {
    // The fold passes a pause of a queue on to that machine.
    pub(super) fn pause(&mut self, cx: &Context<'_>, pause: &Pause<'_>, out: &mut Out) -> Verdict {
        let (of, name) = target(pause.queue, pause.agent, pause.credential)?;
        self.check_reach(cx, of, name)?;
        let key = (of as u32, Box::<str>::from(name));
        if let Some(before) = self.tables.paused.get(&key) {
            before.halt.check_end(cx, &told(of, name))?;
        }
        self.halt(of, name, Paused { halt: Halt::by(cx, pause.reason), gently: pause.gently }, out);
        out.reply(&Halted { paused: true })
    }

    pub(super) fn halt(&mut self, of: Of, name: &str, paused: Paused, out: &mut Out) {
        out.event(&WasPaused { of, name, by: &paused.halt.agent });
        out.react(Reaction::Paused { of, name: name.into(), gently: paused.gently });
        self.tables.paused.put((of as u32, name.into()), paused);
    }

    pub(super) fn resume(&mut self, cx: &Context<'_>, resume: &Resume<'_>, out: &mut Out) -> Verdict {
        let (of, name) = target(resume.queue, resume.agent, resume.credential)?;
        let key = (of as u32, Box::<str>::from(name));
        let Some(paused) = self.tables.paused.get(&key) else {
            return Err(refusal::not_found(format!(
                "{} is not paused; list pauses with `synod fleet show`",
                told(of, name)
            )));
        };
        paused.halt.check_end(cx, &told(of, name))?;
        self.tables.paused.del(&key);
        out.event(&WasResumed { of, name });
        out.react(Reaction::Resumed);
        out.reply(&Halted { paused: false })
    }

    /// An agent may pause itself; everything else takes a person, or the credential of an admin.
    fn check_reach(&self, cx: &Context<'_>, of: Of, name: &str) -> Result<(), Refusal> {
        let own = match of {
            Of::Agent => *name == *cx.caller.name,
            Of::Credential => *name == *cx.caller.principal,
            _ => false,
        };
        if own || cx.rank > Rank::Agent && cx.reaches("agent", if of == Of::Space { "*" } else { name }) {
            return Ok(());
        }
        Err(refusal::denied(format!(
            "`{}` may pause only itself; ask a person who may answer questions, or an admin, to pause {}",
            cx.caller.name,
            told(of, name)
        )))
    }

    /// The pause of one of these agents or credentials. People can still use a paused space under their own names.
    pub(crate) fn paused<'a>(
        &self,
        agents: impl FnOnce() -> Vec<&'a str>,
        credentials: &'a [Box<str>],
        is_person: bool,
    ) -> Option<(String, &Paused)> {
        if !self.stops_agents() {
            return None;
        }
        let credentials = credentials.iter().map(|name| (Of::Credential, &**name));
        let space = Some((Of::Space, "")).filter(|_| !is_person);
        let all = agents().into_iter().map(|name| (Of::Agent, name)).chain(credentials).chain(space);
        let mut found = all.filter_map(|(of, name)| {
            let paused = self.tables.paused.get(&(of as u32, name.into()))?;
            Some((format!("{} was {}", told(of, name), paused.halt), paused))
        });
        found.next()
    }

    /// Whether anything but queues is paused.
    pub(super) fn stops_agents(&self) -> bool {
        self.tables.paused.iter().any(|((of, _), _)| *of != Of::Queue as u32)
    }

    /// Whether the whole space is paused.
    pub(crate) fn is_space_paused(&self) -> bool {
        self.tables.paused.get(&(Of::Space as u32, "".into())).is_some()
    }

    /// Carries out what a person has decided.
    pub(super) fn decided(
        &mut self,
        matter: Matter,
        subject: &str,
        yes: bool,
        by: &Halt,
        at: At,
        out: &mut Out,
    ) {
        self.serve_at(at.now);
        match matter {
            Matter::Budget => {
                let (of, name) = subject.split_once(' ').unwrap_or((subject, ""));
                match Of::ALL.iter().find(|known| known.word() == of) {
                    Some(&of) if yes => self.allow_more(of, name, at, out),
                    Some(&of) if at.rules.admits_calls() => {
                        out.react(Reaction::NoMore { of, name: name.into() })
                    }
                    _ => {}
                }
            }
            Matter::Price if yes => {
                self.tables.excused.put(subject.into(), at.now.plus(crate::settings::DAY))
            }
            Matter::Pushes if !yes => {
                self.halt(Of::Credential, subject, Paused { halt: by.clone(), gently: false }, out);
            }
            Matter::Command => self.agreed(Serial(subject.parse().unwrap_or(0)), yes, out),
            _ => {}
        }
    }
}

/// What was paused, for people.
fn told(of: Of, name: &str) -> String {
    if of == Of::Space { "the space".to_owned() } else { format!("the {of} `{name}`") }
}
