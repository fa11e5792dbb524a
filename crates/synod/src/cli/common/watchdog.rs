//! Ends the programs of this process when it is killed, because nothing renews their locks and leases then.
//!
//! ```text
//!   this process ══ a line for each start and end ══▶ watchdog: the pipe closes ─▶ SIGTERM, then SIGKILL
//! ```

use super::process::Reach;
use rustix::process::{Pid, Signal};
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitCode, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};
use synod_node::support::mutex::locked;

/// The first argument of the watchdog.
pub const WORD: &str = "--watchdog";
/// The time between SIGTERM and SIGKILL. Another worker may have the task after two seconds.
const GRACE: Duration = Duration::from_secs(1);
const LOOK: Duration = Duration::from_millis(20);

static WATCHDOG: Mutex<Option<Child>> = Mutex::new(None);

/// A program that the watchdog knows.
pub struct Watched(pub Reach);

/// Starts a program, in a process group of its own or in that of the terminal.
pub fn spawn(
    command: &mut tokio::process::Command,
    has_group: bool,
) -> io::Result<(tokio::process::Child, Watched)> {
    start()?;
    if has_group {
        command.process_group(0);
    }
    let child = command.kill_on_drop(true).spawn()?;
    let reach = Reach::of(&child, has_group).ok_or(io::ErrorKind::NotFound)?;
    tell('+', reach);
    Ok((child, Watched(reach)))
}

impl Drop for Watched {
    /// Ends what the program has left behind in its group.
    fn drop(&mut self) {
        if matches!(self.0, Reach::Group(_)) {
            self.0.send(Signal::TERM);
        }
        tell('-', self.0);
    }
}

fn start() -> io::Result<()> {
    let mut own = locked(&WATCHDOG);
    if own.as_mut().is_none_or(|it| !matches!(it.try_wait(), Ok(None))) {
        let mut command = Command::new(synod_host::program()?);
        command.arg0("synod").arg(WORD).current_dir("/").process_group(0);
        *own = Some(command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?);
    }
    Ok(())
}

/// A group is written as a negative number, as for `kill`.
fn tell(sign: char, reach: Reach) {
    let number = match reach {
        Reach::Group(pid) => -pid.as_raw_nonzero().get(),
        Reach::Program(pid) => pid.as_raw_nonzero().get(),
    };
    if let Some(pipe) = locked(&WATCHDOG).as_mut().and_then(|it| it.stdin.as_mut()) {
        // If it was killed, the next program gets a new one.
        let _ = pipe.write_all(format!("{sign}{number}\n").as_bytes());
    }
}

/// The watchdog itself.
pub fn run() -> ExitCode {
    let mut known = BTreeSet::new();
    for line in io::stdin().lines().map_while(Result::ok) {
        match line.split_at_checked(1).and_then(|(sign, number)| Some((sign, number.parse::<i32>().ok()?))) {
            Some(("+", number)) => _ = known.insert(number),
            Some((_, number)) => _ = known.remove(&number),
            None => {}
        }
    }
    let reach =
        |number: i32| Pid::from_raw(number.abs()).map(if number < 0 { Reach::Group } else { Reach::Program });
    let all: Vec<Reach> =
        known.into_iter().filter_map(reach).flat_map(|it| [vec![it], it.beyond()].concat()).collect();
    end(&all)
}

/// Ends the processes that have left a [group](super::group), for its watchdog.
pub fn end_strays(group: u32) -> ExitCode {
    end(&super::group::strays(group))
}

fn end(all: &[Reach]) -> ExitCode {
    all.iter().for_each(|one| one.send(Signal::TERM));
    let since = Instant::now();
    while all.iter().any(|one| one.lives()) && since.elapsed() < GRACE {
        std::thread::sleep(LOOK);
    }
    all.iter().filter(|one| one.lives()).for_each(|one| one.kill());
    ExitCode::SUCCESS
}
