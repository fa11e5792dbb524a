//! Five agents sign a vote on a release: one contradicts itself, the decision starts the release once, and its certificate can be checked without a node.
//!
//! ```text
//!   heron, wren, robin, owl ── yes, signed ──▶ ballot (byzantine: 4 of 5) ──▶ decided ──▶ queue.push release
//!   magpie ── no, signed ─────────────────────▶ counted                           │
//!          ── yes, signed ────────────────────▶ evidence                          ▼
//!                                                                 certificate ──▶ synod ballot verify
//! ```
//!
//! Every agent has its own token, so that it has one vote, and a key that never leaves it.
//! A signature covers the question, the voters, the rule and the commands that follow, so it cannot be used for another release.
//!
//! Run it with `cargo xtask example release-vote`.
//! It can be killed at any time and started again.
//! It succeeds only if the release was pushed once, the contradiction was recorded, and only the original certificate was accepted.

use serde_json::{Value, json};
use std::io::Read;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use synod_client::{Agent, Ask, Claim, Error, Key, Options, Synod, certify};

const BIRDS: [&str; 5] = ["heron", "wren", "robin", "owl", "magpie"];

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    match play().await {
        Ok(None) => {
            println!("released once, with a valid certificate");
            ExitCode::SUCCESS
        }
        Ok(Some(wrong)) => {
            eprintln!("{wrong}");
            ExitCode::FAILURE
        }
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// A voter with its own credential and key.
struct Voter {
    name: &'static str,
    agent: Agent,
    key: Key,
}

impl Voter {
    /// Enrols an agent with a new token. The node gets only the token's hash.
    async fn hatch(owner: &Synod, name: &'static str) -> Result<Voter, Error> {
        let token = token();
        let hash = blake3::hash(token.as_bytes()).to_hex().to_string();
        owner.space("default").call("space", "enroll", &json!({"agent": name, "token": hash})).await?;
        let options = Options { token: Some(token), ..Options::from_env() };
        let agent = Synod::connect(options)?.space("default").agent(name);
        Ok(Voter { name, agent, key: Key::generate()? })
    }

    async fn sign(&self, ballot: u64, choice: &str) -> Result<bool, Error> {
        let cast = self.agent.ballot().cast_signed(ballot, choice, self.name, &self.key).await?;
        let what = if cast.counted { "counted" } else { "kept as evidence" };
        println!("{} signed {choice}: {what}; the ballot is {}", self.name, cast.state);
        Ok(cast.counted)
    }
}

/// 256 random bits in hexadecimal.
fn token() -> String {
    let mut bytes = [0u8; 32];
    let read = std::fs::File::open("/dev/urandom").and_then(|mut file| file.read_exact(&mut bytes));
    read.expect("the system has random bytes");
    blake3::Hash::from_bytes(bytes).to_string()
}

/// Runs the example; returns what went wrong, if anything.
async fn play() -> Result<Option<String>, Error> {
    let owner = Synod::find()?;
    let mut voters = Vec::new();
    for name in BIRDS {
        voters.push(Voter::hatch(&owner, name).await?);
    }
    let [heron, wren, robin, owl, magpie] = &voters[..] else { return Ok(Some("five birds".into())) };

    let seats = voters.iter().map(|voter| json!({"voter": voter.name, "key": voter.key.did()}));
    // If this program was killed before, it asks again, about another build.
    let build = json!({"version": "1.4", "build": std::process::id()});
    let release = json!({"queue.push": {"queue": "release", "body": build}});
    let ask = Ask::new("release", "ship 1.4?").seats(seats).rule("byzantine").signed().then("yes", [release]);
    let ballot = heron.agent.ballot().open(&ask).await?;

    for voter in [heron, wren, robin] {
        if !voter.sign(ballot, "yes").await? {
            return Ok(Some(format!("{} was not counted", voter.name)));
        }
    }
    // Magpie contradicts itself.
    if !magpie.sign(ballot, "no").await? || magpie.sign(ballot, "yes").await? {
        return Ok(Some("only the first of magpie's two votes should count".into()));
    }
    // Wren waits for the decision, which owl's vote brings about.
    let (ballots, owls) = (wren.agent.ballot(), owl.sign(ballot, "yes"));
    let (decision, counted) = tokio::join!(ballots.decision(ballot, 20_000), owls);
    let decision = decision?;
    if !counted? || decision.choice.as_deref() != Some("yes") || decision.refused.is_some() {
        return Ok(Some(format!("the decision is {decision:?}")));
    }
    // The decision has pushed one task, which starts the release.
    let released = release_all(&owl.agent).await?;
    if released.iter().filter(|task| **task == build).count() != 1 {
        return Ok(Some(format!("expected one release of {build}, found {released:?}")));
    }
    let certificate = certify(&wren.agent.ballot(), ballot, false).await?;
    Ok(holds(&certificate, &wren.agent.ballot().space_id().await?))
}

/// Carries out all releases in the queue, also those of a process that was killed.
async fn release_all(owl: &Agent) -> Result<Vec<Value>, Error> {
    let mut released = Vec::new();
    loop {
        let stats = owl.queue().stats("release").await?;
        if stats["done"] == stats["pushed"] {
            return Ok(released);
        }
        let claim = Claim { wait_ms: 5_000, lease_ms: 2_000, ..Claim::default() };
        for task in owl.queue().claim("release", claim).await? {
            match owl.queue().finish(task.task, task.fence, &json!("released")).await {
                Err(error) if error.is("stale") => {}
                finished => {
                    finished?;
                    released.push(task.body().clone());
                }
            }
        }
    }
}

/// Lets the binary verify the certificate and some forgeries, in a directory with nothing else.
fn holds(certificate: &str, space: &str) -> Option<String> {
    let mut shorter: Value = serde_json::from_str(certificate).unwrap_or_default();
    if let Some(votes) = shorter["votes"].as_array_mut() {
        votes.retain(|vote| vote["voter"] != "robin");
    }
    let changed = certificate.replace("ship 1.4?", "ship 1.5?");
    let shorter = shorter.to_string();
    for (what, text, space, good) in [
        ("the certificate", certificate, space, true),
        ("the same for another space", certificate, "another", false),
        ("one with another question", &changed, space, false),
        ("one without robin", &shorter, space, false),
    ] {
        let (verified, said) = verify(text, space);
        println!("{what}: {}", said.lines().last().unwrap_or_default());
        if verified != good || (good && !said.contains("`magpie` cheated")) {
            return Some(format!("{what} was {}verified:\n{said}", if verified { "" } else { "not " }));
        }
    }
    None
}

fn verify(certificate: &str, space: &str) -> (bool, String) {
    let beside = std::env::current_exe().unwrap_or_default();
    let synod = beside.parent().unwrap_or(Path::new(".")).join("synod");
    let elsewhere = std::env::temp_dir().join(format!("synod-release-vote-{}", std::process::id()));
    std::fs::create_dir_all(&elsewhere).expect("a directory can be made");
    std::fs::write(elsewhere.join("certificate.json"), certificate).expect("a file can be written");
    let run = Command::new(synod)
        .env_clear()
        .current_dir(&elsewhere)
        .args(["ballot", "verify", "certificate.json", "--space", space])
        .stdin(Stdio::null())
        .output();
    std::fs::remove_dir_all(&elsewhere).expect("the directory can be removed");
    let run = run.expect("the synod binary is next to this example");
    let said = String::from_utf8_lossy(&run.stdout).into_owned() + &String::from_utf8_lossy(&run.stderr);
    (run.status.success(), said)
}
