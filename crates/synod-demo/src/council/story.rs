//! `synod demo liar`: three owners trade while the fourth lies. Then a second one lies too, to show that the check can fail.
//!
//! Each question goes to the real client, and to a naive one that asks only the liar. Neither knows any lie.

use super::liar::LIES;
use super::recount::{Asked, Recount};
use super::{Council, LEDGER, OWNERS, PATIENCE, transfer};
use crate::Result;
use crate::folder::Folder;
use crate::progress::Progress;
use crate::random::Random;
use crate::report::write_summary;
use futures_util::future::try_join_all;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use synod_council::call::Said;
use synod_council::client::Client;
use synod_council::member::evidence;
use synod_council::roll::Roll;

/// What each owner starts with.
const ISSUED: u64 = 1_000;
/// The member that lies from the start, and the one that joins it.
const LIAR: usize = 3;
const SECOND: usize = 2;
/// How much longer than the real client the naive one waits.
const NAIVE_WAITS: Duration = Duration::from_millis(30);

/// The arguments of `synod demo liar`.
#[derive(Clone, Debug)]
pub struct Options {
    pub rounds: u64,
    pub seed: u64,
    pub out: PathBuf,
}

/// The answers that the clients have believed.
#[derive(Default)]
struct Believed {
    real: Vec<(Asked, Said)>,
    naive: Vec<(Asked, Said)>,
}

/// Runs the demo. True if the real client believed no lie of one liar, and some of two.
pub async fn run(Options { rounds, seed, out }: Options) -> Result<bool> {
    let folder = Folder::take(&out)?;
    println!("synod demo liar: ada, bo, cy and dan keep one ledger, and dan's node lies (seed {seed})");
    let mut council = Council::found(&folder.dir)?;
    (0..4).try_for_each(|nth| council.start(nth, (nth == LIAR).then_some(seed)))?;
    let issued = council.issue(ISSUED).await?;
    let one = trade(&council, 1, rounds, seed, issued).await?;
    let truth = recount(&council, &one).await?;
    let (lies, proven) = (lies_told(&folder.dir)?, proven(&council).await);
    println!("\ndan's lies");
    lies.iter().for_each(|(lie, count)| println!("  {count:>5}  {lie}"));
    let ((done, refused), sum) =
        (truth.transfers(), OWNERS.iter().map(|name| truth.balance(name, truth.index)).sum::<u64>());
    println!("\nthe log, counted again from the signed requests");
    println!(
        "  {} entries, all with a proof; {done} transfers, {refused} refused, {} repeated",
        truth.entries, truth.repeated
    );
    println!(
        "  {} = {sum}",
        OWNERS.map(|name| format!("{name} {}", truth.balance(name, truth.index))).join(" + ")
    );
    println!(
        "  signed evidence against: {}",
        if proven.is_empty() { "no member".to_owned() } else { proven.join(", ") }
    );
    println!("\none liar");
    let (naive, real) = (
        report("a client that asks only dan", &one.naive, &truth),
        report("the real client", &one.real, &truth),
    );

    council.processes.kill(OWNERS[SECOND], false)?;
    council.start(SECOND, Some(seed))?;
    is_back(&council, SECOND).await?;
    let two = trade(&council, 2, 10, seed, issued).await?;
    println!("\ntwo liars: cy tells the same lies as dan");
    let fooled = report("the real client", &two.real, &recount(&council, &Believed::default()).await?);

    let is_right = real["false"] == 0
        && fooled["false"] != 0
        && naive["false"] != 0
        && sum == 4 * ISSUED
        && truth.repeated == 0
        && proven.iter().all(|name| name == OWNERS[LIAR]);
    let lies: serde_json::Map<_, _> =
        lies.iter().map(|(lie, count)| (lie.to_string(), (*count).into())).collect();
    let summary = json!({"seed": seed, "lies": lies, "naive": naive, "real": real, "two_liars": fooled, "evidence": proven, "right": is_right});
    write_summary(&folder.dir, &summary)?;
    match is_right {
        true => println!(
            "\nOne liar in four fools no real client. Two do: a council of four protects against one."
        ),
        false => println!(
            "\nWRONG: see the numbers above, and the output of the nodes in {}",
            folder.dir.join("logs").display()
        ),
    }
    Ok(is_right)
}

/// The honest owners each make transfers, of which several are not covered, and look at a balance after each.
async fn trade(council: &Council, liars: usize, rounds: u64, seed: u64, issued: u64) -> Result<Believed> {
    let (believed, progress, done) =
        (RefCell::new(Believed::default()), RefCell::new(Progress::new()), Cell::new(0));
    let owners = OWNERS.len() - liars;
    // Two liars can also stop the council, or split its history.
    let patience = if liars == 1 { PATIENCE } else { Duration::from_millis(500) };
    let trader = async |nth: usize| -> Result {
        let (real, mut dice) = (council.client(nth), Random::new(seed.wrapping_add(nth as u64)));
        let only_liar = Roll { members: vec![real.roll().members[LIAR].clone()], ..real.roll() };
        let naive = Client::new(real.identity.clone(), only_liar);
        for round in 0..rounds {
            let to = OWNERS[(nth + 1 + dice.below(owners as u64 - 1) as usize) % owners];
            let (nonce, request) = transfer(&real, OWNERS[nth], to, 1 + dice.below(ISSUED))?;
            let submit = async |client: &Client| client.submit(request.clone(), patience).await;
            let sent = ask_both(&believed, Asked::Transfer(nonce), submit(&real), submit(&naive)).await;
            if liars == 1 {
                sent?;
            }
            // The lowest index differs, so that the liar does not always get the same question.
            let (query, min_index) = (balance_of(to)?, issued - round % 4);
            ask_both(
                &believed,
                Asked::Balance(to),
                real.ask(&query, min_index, None),
                naive.ask(&query, min_index, None),
            )
            .await?;
            done.set(done.get() + 1);
            let all = rounds * owners as u64;
            progress
                .borrow_mut()
                .show(&[("transfers", done.get(), Some(all), String::new())], done.get() == all);
        }
        Ok(())
    };
    try_join_all((0..owners).map(trader)).await?;
    Ok(believed.into_inner())
}

type Answer = Result<synod_council::client::Agreed, synod_council::client::NoAnswer>;

async fn ask_both(
    believed: &RefCell<Believed>,
    asked: Asked,
    real: impl Future<Output = Answer>,
    naive: impl Future<Output = Answer>,
) -> Result {
    let (mut naive, mut real) =
        (std::pin::pin!(futures_util::future::maybe_done(naive)), std::pin::pin!(real));
    let said = tokio::select! {
        said = &mut real => said,
        () = &mut naive => real.await,
    };
    let _ = tokio::time::timeout(NAIVE_WAITS, &mut naive).await;
    let mut believed = believed.borrow_mut();
    believed.real.push((asked, said?.said));
    believed.naive.extend(naive.take_output().and_then(Result::ok).map(|agreed| (asked, agreed.said)));
    Ok(())
}

fn balance_of(account: &str) -> Result<Vec<u8>> {
    let fields = json!({"ledger": LEDGER, "account": account}).to_string();
    Ok(synod_council::request::query("ledger.balance", &fields).map_err(|why| why.text)?)
}

/// Counts again from ada's log, once that has all that the real client was told.
async fn recount(council: &Council, believed: &Believed) -> Result<Recount> {
    let indexes = believed.real.iter().filter_map(|(_, said)| match said {
        Said::Replied(it) => Some(it.index),
        Said::Refused(it) => Some(it.index),
        _ => None,
    });
    let ada = council.client(0);
    let ada =
        Client::new(ada.identity.clone(), Roll { members: ada.roll().members[..1].to_vec(), ..ada.roll() });
    // If this fails, the index was a lie, which the count shows.
    let _ = ada.ask(&balance_of(OWNERS[0])?, indexes.max().unwrap_or(0), None).await;
    Recount::of(&council.homes[0])
}

/// Waits until a member answers.
async fn is_back(council: &Council, nth: usize) -> Result {
    let (client, begun) = (council.client(0), Instant::now());
    while client.status().await[nth].1.is_err() {
        if begun.elapsed() > PATIENCE {
            return Err(format!("the node of {} has not started again", OWNERS[nth]).into());
        }
        tokio::time::sleep(crate::process::POLL).await;
    }
    Ok(())
}

/// The members against which any member has valid evidence.
async fn proven(council: &Council) -> Vec<String> {
    let client = council.client(0);
    let texts = client.status().await.into_iter().flat_map(|(_, status)| status.unwrap_or_default().evidence);
    let keys: Vec<_> = texts.filter_map(|text| Some(evidence::check(&client.space, &text)?.key)).collect();
    client
        .roll()
        .members
        .iter()
        .filter(|member| keys.contains(&member.key))
        .map(|member| member.name.to_string())
        .collect()
}

fn lies_told(folder: &Path) -> Result<[(&'static str, usize); LIES.len()]> {
    let told = std::fs::read_to_string(folder.join("logs").join(format!("{}.log", OWNERS[LIAR])))?;
    Ok(LIES.map(|lie| (lie, told.lines().filter(|line| *line == lie).count())))
}

fn report(client: &str, believed: &[(Asked, Said)], truth: &Recount) -> Value {
    let wrong = believed.iter().filter(|(asked, said)| !truth.confirms(*asked, said)).count();
    println!("  {client:<28} believed {:>4} answers, of which {wrong} were false", believed.len());
    json!({"believed": believed.len(), "false": wrong})
}
