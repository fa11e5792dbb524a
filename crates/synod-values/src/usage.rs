//! What work costs, and whom it is charged to: counters that agents report and budgets limit.

use crate::ids::Serial;
use crate::{choice, record};

choice! {
    /// The kinds of accounts that a report names. The fold has more, which it derives.
    pub enum Of {
        /// The space as a whole.
        Space = "space",
        /// A queue.
        Queue = "queue",
        /// A pipeline.
        Pipeline = "pipeline",
        /// An agent.
        Agent = "agent",
        /// A credential: a principal with all its agents.
        Credential = "credential",
        /// A task, with all tasks that it led to.
        Task = "task",
    }
}

record! {
    /// What a piece of work has used.
    #[derive(Copy, Default)]
    pub struct Usage {
        /// Tokens of language models.
        tokens: Option<u64> [0..=1_000_000_000_000],
        /// Cost in thousandths of a cent: 100000 is one dollar.
        cost: Option<u64> [0..=1_000_000_000_000],
        /// Time of computers or people, in seconds.
        seconds: Option<u64> [0..=1_000_000_000_000],
        /// Calls of tools or other services.
        calls: Option<u64> [0..=1_000_000_000_000],
    }
}

/// A lease that was taken from its holder: task or job, fence, holder.
pub type LostLease = (Serial, Serial, Serial);

/// The accounts of the work itself; those of the agent and the payers of a task are known to the fold.
pub type Places = Vec<(Of, Box<str>)>;

/// Usage that an agent reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spent {
    /// What the agent worked on.
    pub places: Places,
    /// The task, if it was one.
    pub task: Option<Serial>,
    /// What it used.
    pub usage: Usage,
    /// The lease, if the agent has lost it. Such a report counts once.
    pub late: Option<LostLease>,
}

/// The names of the counters, in their order.
pub const COUNTERS: [&str; 4] = ["tokens", "cost", "seconds", "calls"];

/// Sums of the counters, in the order of [`COUNTERS`].
pub type Sums = [u64; 4];

impl Usage {
    /// The counters in their order; `None` where one was left out.
    pub fn counters(&self) -> [Option<u64>; 4] {
        [self.tokens, self.cost, self.seconds, self.calls]
    }

    /// The usage with these sums; zeros are left out.
    pub fn of(sums: &Sums) -> Usage {
        let [tokens, cost, seconds, calls] = sums.map(|sum| Some(sum).filter(|sum| *sum > 0));
        Usage { tokens, cost, seconds, calls }
    }

    /// The counters in their order; 0 where one was left out.
    pub fn sums(&self) -> Sums {
        self.counters().map(Option::unwrap_or_default)
    }

    /// Subtracts it from sums, down to 0.
    pub fn take_from(&self, sums: &mut Sums) {
        sums.iter_mut().zip(self.sums()).for_each(|(sum, amount)| *sum = sum.saturating_sub(amount));
    }

    /// Adds it to sums.
    pub fn add_to(&self, sums: &mut Sums) {
        for (sum, amount) in sums.iter_mut().zip(self.counters()) {
            *sum = sum.saturating_add(amount.unwrap_or(0));
        }
    }
}

/// Thousandths of a cent, from `$1.50`.
pub fn dollars(word: &str) -> Option<u64> {
    let (whole, part) = word.strip_prefix('$')?.split_once('.').unwrap_or((&word[1..], ""));
    let is_number = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    if whole.is_empty() || part.len() > 5 || !is_number(whole) || !is_number(part) {
        return None;
    }
    whole.parse::<u64>().ok()?.checked_mul(100_000)?.checked_add(format!("{part:0<5}").parse().ok()?)
}

/// The same from a number of JSON, such as `0.30000000000000004` or `5e-05`, rounded.
pub fn dollars_of_number(number: &str) -> Option<u64> {
    let (digits, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let (whole, part) = digits.split_once('.').unwrap_or((digits, ""));
    let digits: u128 = format!("{whole}{part}").parse().ok()?;
    let shift = i64::from(exponent.parse::<i8>().ok()?) + 5 - part.len() as i64;
    let scale = 10u128.checked_pow(shift.unsigned_abs().try_into().ok()?)?;
    let cost = if shift < 0 { digits.checked_add(scale / 2)? / scale } else { digits.checked_mul(scale)? };
    cost.try_into().ok()
}

/// An amount of the counter with this name, for people.
pub fn amount(counter: &str, amount: u64) -> String {
    match counter {
        "cost" => {
            let text = format!("${}.{:05}", amount / 100_000, amount % 100_000);
            let cents = text.len() - 3;
            format!("{}{}", &text[..cents], text[cents..].trim_end_matches('0'))
        }
        "seconds" => crate::span::about(amount.saturating_mul(1_000)),
        name => format!("{amount} {name}"),
    }
}

#[test]
fn any_number_of_json_is_read_as_dollars() {
    let read = ["1", "0.29999999999999993", "5e-05", "2E+1", "-1", "", "1e99"].map(dollars_of_number);
    assert_eq!(read, [Some(100_000), Some(30_000), Some(5), Some(2_000_000), None, None, None]);
}
