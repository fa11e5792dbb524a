//! `synod backup --follow`: rounds that copy what has changed, and a last backup at the stop.

use super::Backup;
use super::source::Remote;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::process;
use crate::cli::show;
use std::sync::mpsc;
use std::time::{Duration, Instant};
use synod_node::node::copy::List;

/// The pause between two rounds; with the copying, the delay stays below a second.
pub const LOOK: Duration = Duration::from_millis(250);
/// How many file lists in a row may become outdated before they are copied.
const TRIES: usize = 8;
/// How often it lists all files, and tells the node that the backup is complete.
const RELIST: Duration = Duration::from_secs(60);
const NOTE: Duration = Duration::from_secs(5);
/// How often it looks at a bucket while there are writes, and without any; and how often it reads a whole folder.
const RECHECK: [Duration; 3] =
    [Duration::from_secs(30), Duration::from_secs(600), Duration::from_secs(3_600)];

/// When something was last done.
struct Timer(Option<Instant>);

impl Timer {
    /// Whether it is due; if so, it counts as done now.
    fn rings(&mut self, every: Duration) -> bool {
        let is_due = self.0.is_none_or(|at| at.elapsed() >= every);
        self.0 = if is_due { Some(Instant::now()) } else { self.0 };
        is_due
    }
}

struct Follower {
    node: Option<Remote>,
    /// The files as of the last round. Without a cursor, the next round lists all.
    list: List,
    relist: Timer,
    note: Timer,
    recheck: Timer,
}

/// Copies repeatedly until it is stopped.
pub fn run(backup: &mut Backup<'_>) -> Result<Exit, Failure> {
    let (stopped, recheck) = (stop_signal()?, Timer(Some(Instant::now())));
    let mut own =
        Follower { node: None, list: List::default(), relist: Timer(None), note: Timer(None), recheck };
    let (mut is_whole, mut is_away) = (false, false);
    loop {
        match own.round(backup) {
            Ok(false) => {}
            Ok(true) => {
                if std::mem::take(&mut is_away) {
                    show::note("the backup continues");
                }
                if !std::mem::replace(&mut is_whole, true) {
                    backup.tell()?;
                }
            }
            // It may be restarting.
            Err(failure) if failure.exit == Exit::Fault => {
                if !std::mem::replace(&mut is_away, true) {
                    show::note(format!("{}; retrying", failure.text));
                }
                own.node = None;
            }
            Err(failure) => return Err(failure),
        }
        if stopped.recv_timeout(if backup.is_bucket { 4 * LOOK } else { LOOK })
            != Err(mpsc::RecvTimeoutError::Timeout)
        {
            return backup.stop();
        }
    }
}

impl Follower {
    /// Copies what is new; returns true if the backup is complete.
    fn round(&mut self, backup: &mut Backup<'_>) -> Result<bool, Failure> {
        let mut cursor = std::mem::take(&mut self.list.cursor);
        let node = match &mut self.node {
            Some(node) => node,
            None => self.node.insert(Remote::new(backup.place, false)?),
        };
        cursor.truncate(if self.relist.rings(RELIST) { 0 } else { cursor.len() });
        for _ in 0..TRIES {
            let spaces = self.list.spaces.iter().map(|at| at.index).sum::<u64>();
            let has_changed = self.list.update(node.changes(&std::mem::take(&mut cursor))?);
            let later = std::mem::take(&mut self.list.cursor);
            let is_quiet = self.list.spaces.iter().map(|at| at.index).sum::<u64>() == spaces;
            let every = RECHECK[if backup.is_bucket { usize::from(is_quiet) } else { 2 }];
            let is_lost = self.recheck.rings(every) && !backup.copier.recheck().map_err(backup.failure())?;
            let from = node.address();
            if !(has_changed || is_lost) || backup.once(node, &self.list, &from)? {
                self.list.cursor = later;
                if backup.complete_at().is_some() && self.note.rings(NOTE) {
                    node.note(self.list.taken);
                }
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// A channel that receives the first stop signal; the second one ends the process.
pub fn stop_signal() -> Result<mpsc::Receiver<()>, Failure> {
    let (say, told) = mpsc::channel();
    let runtime = crate::cli::common::runtime::runtime()?;
    let stopped = {
        let _within = runtime.enter();
        process::stop_signal()?
    };
    std::thread::spawn(move || {
        runtime.block_on(async {
            stopped.await;
            let _ = say.send(());
            std::future::pending::<()>().await;
        });
    });
    Ok(told)
}
