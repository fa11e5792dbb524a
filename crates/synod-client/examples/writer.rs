//! Edits a text at random together with other writers: `writer NAME COUNT SEED WRITERS`.
//!
//! It makes COUNT small edits, sends them a few at a time, and adds one to the key `NAME/done`.
//! When all writers have done that, it prints the SHA-256 of the text and its version, which are the same for all of them.
//! `sdk/python/tests/writer.py` and `sdk/typescript/test/support/writer.mjs` are the same program; `sdk/python/tests/test_text.py` runs all three.

use std::time::Duration;
use synod_client::{Error, Options, Synod};
use synod_rig::random::Dice;
use synod_values::hex::hex;

/// The longest text that it makes.
const LENGTH_MAX: u64 = 2_000;
/// Longer than any fault that a test makes.
const PATIENCE: Duration = Duration::from_secs(600);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [name, numbers @ ..] = &words[..] else { panic!("usage: writer NAME COUNT SEED WRITERS") };
    let numbers: Vec<u64> = numbers.iter().map(|number| number.parse().expect("a number")).collect();
    let [count, seed, writers] = numbers[..] else { panic!("usage: writer NAME COUNT SEED WRITERS") };
    let mut dice = Dice(seed);
    let mut below = |limit| dice.below(limit);
    let space = std::env::var("SYNOD_SPACE").unwrap_or_else(|_| "default".to_owned());
    let space = Synod::connect(Options { patience: PATIENCE, ..Options::from_env() })?.space(&space);
    let mut copy = space.text().copy(name).await?;
    for _ in 0..count {
        let length = copy.text().chars().count() as u64;
        let at = below(length + 1);
        let end = (at + below(4)).min(length);
        let new: String =
            (0..below(4)).map(|_| ['a', 'b', ' ', '\n', 'é', '漢', '𝄞'][below(7) as usize]).collect();
        copy.replace(at..end, if length < LENGTH_MAX { &new } else { "" })?;
        if below(3) == 0 {
            space.text().sync(&mut copy).await?;
        }
    }
    space.text().sync(&mut copy).await?;
    let done = format!("{name}/done");
    space.kv().increment(&done, None).await?;
    while space.kv().get(&done).await?.is_none_or(|done| done["value"].as_u64() < Some(writers)) {
        space.text().sync(&mut copy).await?;
    }
    space.text().sync(&mut copy).await?;
    let digest = ring::digest::digest(&ring::digest::SHA256, copy.text().as_bytes());
    println!("{} {}", hex(digest.as_ref()), copy.version());
    Ok(())
}
