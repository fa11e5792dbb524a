//! The faults of [`cluster_faults`](crate::cluster_faults), and how each is caused and ended.

use crate::common::process::{output, synod};
use crate::common::until;
use crate::members::{Anywhere, Cluster};
use rustix::process::Signal;
use serde_json::json;

/// A time by which clocks jump, in seconds.
const JUMP: i64 = 3_600;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// The leader gets SIGKILL.
    Killed,
    /// Both followers get SIGKILL, and start again once the leader knows that it is alone; with NATS, it works alone.
    Alone,
    /// The leader gets SIGSTOP, and wakes up later.
    Stopped,
    /// Nothing reaches the leader's machine, and nothing leaves it.
    Unplugged,
    /// The leader and one follower cannot reach each other.
    Cut,
    /// The other machines hear the leader, but it does not hear them.
    Deaf,
    /// The leader hears the others, but they do not hear it.
    Mute,
    /// The leader's disk is lost, and a new machine takes its place.
    Wiped,
    /// The leader's disk is full.
    Full,
    /// The leader's clock jumps an hour ahead.
    Ahead,
    /// The leader's clock jumps an hour back.
    Back,
    /// All links carry 10 Mbit/s, and a client writes 900 kB.
    Thin,
    /// Round trips take 150 ms, and the leader is killed.
    Distant,
    /// Flushes take 200 ms, and the leader is killed.
    SlowDisks,
    /// The leader's flushes hang.
    Hung,
    /// A follower misses more than the journals keep, and has to copy the space.
    Away,
    /// The NATS server that leads the stream gets SIGKILL.
    ServerKilled,
    /// It gets SIGSTOP.
    ServerStopped,
    /// It is unplugged.
    ServerUnplugged,
    /// Its disk is lost, and it starts with an empty one.
    ServerWiped,
    /// All servers get SIGKILL, and start again.
    ServersKilled,
}

pub const SERVER_FAULTS: [Fault; 5] = [
    Fault::ServerKilled,
    Fault::ServerStopped,
    Fault::ServerUnplugged,
    Fault::ServerWiped,
    Fault::ServersKilled,
];

pub const FAULTS: [Fault; 15] = [
    Fault::Killed,
    Fault::Alone,
    Fault::Cut,
    Fault::Stopped,
    Fault::Deaf,
    Fault::Ahead,
    Fault::Unplugged,
    Fault::Full,
    Fault::Mute,
    Fault::Back,
    Fault::Wiped,
    Fault::Thin,
    Fault::Distant,
    Fault::SlowDisks,
    Fault::Hung,
];

impl Cluster {
    /// Writes 900 kB under a request key.
    fn write_large(&self, key: &str) {
        let body = json!({"key": "large", "value": "x".repeat(900_000)});
        Anywhere::new(&self.dirs, "filler").patient().surely("kv/put", key, &body).yes();
    }

    /// Runs a command until it succeeds. A space that has just been created may have no leader yet.
    fn insist(&self, nth: usize, words: &[&str]) {
        until(&words.join(" "), || output(synod(&self.dirs[nth], words)).status.success().then_some(()));
    }

    /// Removes a member. That may fail for a space that has just been created, also after it has worked for all others.
    pub fn remove(&self, nth: usize, id: &str) {
        until("a removed member", || {
            let removal = output(synod(&self.dirs[nth], &["cluster", "remove", id]));
            let is_gone = String::from_utf8_lossy(&removal.stderr).contains(&format!("no member {id}"));
            (removal.status.success() || is_gone).then_some(())
        });
    }

    /// Moves the leadership so that this fault does not end the process of the first node.
    pub fn spare_first(&self, fault: Fault) {
        let leader = match (fault, until("a leader", || self.leader())) {
            (Fault::Alone | Fault::Away, _) => 0,
            (Fault::Killed | Fault::Wiped | Fault::Distant | Fault::SlowDisks, 0) => 1,
            _ => return,
        };
        self.insist(0, &["cluster", "transfer", &self.id(leader)]);
    }

    /// Lets a fault happen to the leader, until `go_on` returns. `round` differs from call to call.
    pub fn suffer(&mut self, fault: Fault, round: usize, go_on: impl Fn()) {
        let leader = until("a leader", || self.leader());
        let (next, last) = ((leader + 1) % 3, (leader + 2) % 3);
        let hosts = || self.hosts.as_ref().unwrap();
        let links = match fault {
            Fault::Cut => vec![(leader, next), (next, leader)],
            Fault::Deaf => vec![(next, leader), (last, leader)],
            Fault::Mute => vec![(leader, next), (leader, last)],
            _ => vec![],
        };
        links.iter().for_each(|(from, to)| hosts().cut(*from, *to));
        match fault {
            Fault::Killed | Fault::Distant | Fault::SlowDisks => {
                let _wire = (fault == Fault::Distant).then(|| hosts().delay(150));
                (0..3).for_each(|nth| {
                    hosts().slow_flushes(nth, if fault == Fault::SlowDisks { 200 } else { 0 })
                });
                self.kill(leader);
                go_on();
                self.run(leader);
                (0..3).for_each(|nth| self.hosts.as_ref().unwrap().slow_flushes(nth, 0));
            }
            Fault::Thin => {
                hosts().limit(Some(10));
                self.write_large(&format!("thin-{round}"));
                go_on();
                hosts().limit(None);
            }
            Fault::Hung => {
                hosts().slow_flushes(leader, u32::MAX);
                until("another leader", || self.leader().filter(|now| *now != leader));
                go_on();
                hosts().slow_flushes(leader, 0);
            }
            Fault::Away => {
                self.kill(next);
                (0..80).for_each(|nth| self.write_large(&format!("away-{round}-{nth}")));
                self.run(next);
                go_on();
            }
            Fault::Alone => {
                [next, last].into_iter().for_each(|nth| self.kill(nth));
                let is_down = || self.group(leader).filter(|group| group["leader"].is_null());
                if self.nats.is_some() {
                    go_on()
                } else {
                    drop(until("a leader without followers", is_down))
                }
                [next, last].into_iter().for_each(|nth| self.run(nth));
                go_on();
            }
            Fault::Stopped => {
                self.signal(leader, Signal::STOP);
                go_on();
                self.signal(leader, Signal::CONT);
            }
            Fault::Unplugged => {
                hosts().plug(leader, false);
                go_on();
                hosts().plug(leader, true);
            }
            Fault::Cut | Fault::Deaf | Fault::Mute => go_on(),
            Fault::Wiped => {
                let id = self.id(leader);
                self.kill(leader);
                std::fs::remove_dir_all(&self.dirs[leader]).unwrap();
                go_on();
                self.remove(next, &id);
                self.add(leader, next);
            }
            Fault::Full => {
                let ballast = hosts().fill_disk(leader);
                // The log has some room left, which this uses up.
                let mut nth = 0;
                crate::common::work_until(crate::common::LONG, "another leader", || {
                    nth += 1;
                    self.write_large(&format!("large-{round}-{nth}"));
                    self.leader().filter(|now| *now != leader)
                });
                go_on();
                std::fs::remove_file(ballast).unwrap();
            }
            Fault::Ahead | Fault::Back => {
                hosts().set_clock(leader, if fault == Fault::Ahead { JUMP } else { -JUMP });
                go_on();
                hosts().set_clock(leader, 0);
            }
            _ => self.suffer_in_nats(fault, go_on),
        }
        links.iter().for_each(|(from, to)| self.hosts.as_ref().unwrap().mend(*from, *to));
    }

    fn suffer_in_nats(&mut self, fault: Fault, go_on: impl Fn()) {
        let (nats, hosts) = (self.nats.as_mut().unwrap(), self.hosts.as_ref().unwrap());
        let leader = nats.leader();
        match fault {
            Fault::ServerStopped => {
                nats.signal(leader, Signal::STOP);
                go_on();
                nats.signal(leader, Signal::CONT);
            }
            Fault::ServerUnplugged => {
                hosts.plug(3 + leader, false);
                go_on();
                hosts.plug(3 + leader, true);
            }
            Fault::ServersKilled => {
                (0..3).for_each(|nth| nats.kill(nth));
                (0..3).for_each(|nth| nats.run(nth));
                go_on();
            }
            _ => {
                nats.kill(leader);
                if fault == Fault::ServerWiped {
                    std::fs::remove_dir_all(nats.store(leader)).unwrap();
                }
                go_on();
                nats.run(leader);
            }
        }
        println!("waiting for whole streams after {fault:?}");
        nats.leader();
    }
}
