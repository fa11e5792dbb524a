//! Draws from a seed which process is killed when.
//!
//! A round kills each role as often as [`KILLS`] says, in random order, spread over the round.
//! Rounds are repeated until the work is done. A kill counts only if the process was running.

use std::time::Duration;

use crate::random::Random;

/// How often each role must be killed before a run may end.
pub const KILLS: [(&str, u64); 4] = [("collector", 5), ("processor", 5), ("writer", 5), ("node", 2)];

/// The name of processor `n`, counted from 0.
pub fn processor(n: u32) -> String {
    format!("processor-{}", n + 1)
}

/// All kills: time in milliseconds, and process.
pub fn plan(seed: u64, workers: u32, length: Duration) -> impl Iterator<Item = (u64, String)> {
    let mut random = Random::new(seed);
    (0..).flat_map(move |n| round(&mut random, workers, n * length.as_millis() as u64, length))
}

/// One round of kills, starting at `from_ms`.
fn round(random: &mut Random, workers: u32, from_ms: u64, round: Duration) -> Vec<(u64, String)> {
    let first = random.below(u64::from(workers)) as u32;
    let name = |role: &str, turn: u64| match role {
        // In turn, so that all processors are killed.
        "processor" => processor((first + turn as u32) % workers),
        role => role.to_owned(),
    };
    let mut names: Vec<String> =
        KILLS.iter().flat_map(|(role, min)| (0..*min).map(move |turn| name(role, turn))).collect();
    for last in (1..names.len()).rev() {
        names.swap(last, random.below(last as u64 + 1) as usize);
    }
    let slot_ms = round.as_millis() as u64 / names.len() as u64;
    // In the middle half of its slot, so that there is time between two kills.
    let mut at_ms = |turn| from_ms + turn as u64 * slot_ms + slot_ms / 4 + random.below((slot_ms / 2).max(1));
    names.into_iter().enumerate().map(|(turn, name)| (at_ms(turn), name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_has_all_kills_with_time_between_them() {
        let length = Duration::from_secs(17);
        for seed in 0..100 {
            let draw = || round(&mut Random::new(seed), 3, 17_000, length);
            let kills = draw();
            assert_eq!(kills, draw(), "the same seed gives the same plan");
            assert!(kills.windows(2).all(|two| two[1].0 >= two[0].0 + 500) && kills[16].0 < 34_000);
            for (role, min) in KILLS {
                let own = kills.iter().filter(|(_, name)| name.starts_with(role));
                assert_eq!(own.count() as u64, min);
            }
            assert!(kills.iter().any(|(_, name)| name == "processor-3"));
        }
        assert_ne!(round(&mut Random::new(1), 3, 0, length), round(&mut Random::new(2), 3, 0, length));
    }
}
