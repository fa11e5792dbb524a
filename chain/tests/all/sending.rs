//! The sender under crashes, reorganisations, fees and other users of its account.

use crate::rig::{DONE, FAST, PAYEE, Process, RICH, World, until};
use alloy::primitives::U256;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;

/// The first requests of a sender for a Safe, which only read; they end before it signs.
const SAFE_READS: u64 = 21;

fn pays(world: &World) -> u64 {
    world.decide(&format!("pay {PAYEE} 1wei"))
}

/// The payee has got each payment once, and the sender has made so many transactions since it deployed.
#[track_caller]
fn assert_paid(world: &World, payments: u64, transactions: u64) {
    assert_eq!(
        (world.chain.balance(PAYEE), world.chain.nonce(&world.sender) - 1),
        (U256::from(payments), transactions)
    );
}

fn gwei(amount: u64) -> String {
    format!("{:#x}", amount * 1_000_000_000)
}

/// A block with this base fee.
fn mine_at(world: &World, fee: u64) {
    world.chain.call("anvil_setNextBlockBaseFeePerGas", json!([gwei(fee)]));
    world.chain.mine();
}

/// Passes one call of the sender to the chain. Returns its connection, its method and the answer.
fn relay(listener: &TcpListener, world: &World) -> Option<(TcpStream, String, String)> {
    let (stream, mut length) = (listener.accept().ok()?.0, 0);
    stream.set_nonblocking(false).unwrap();
    let mut from = BufReader::new(&stream);
    for line in from.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()) {
        length = line.strip_prefix("content-length: ").map_or(length, |length| length.parse().unwrap());
    }
    let call: Value = serde_json::from_reader(from.take(length)).ok()?;
    // The client of a node that has ended may still call this port.
    let method = call["method"].as_str()?.to_owned();
    let answer = match world.chain.try_call::<Value>(&method, call["params"].clone()) {
        Err(synod_chain::Error::Reverted(data)) => json!({"error": {"message": "reverted", "data": data}}),
        result => json!({"result": result.unwrap()}),
    };
    Some((stream, method, answer.to_string()))
}

#[test]
fn a_sender_that_is_killed_at_each_step_neither_loses_nor_repeats() {
    let world = World::new();
    kill_at_each_step(&world, 0, &format!("pay {PAYEE} 1wei"), || world.chain.balance(PAYEE).to());
}

#[test]
fn a_safe_pays_ether_once_although_the_sender_is_killed() {
    let world = World::with_safe();
    kill_at_each_step(&world, SAFE_READS, &format!("pay {PAYEE} 1wei"), || world.chain.balance(PAYEE).to());
}

#[test]
fn a_safe_pays_tokens_once_although_the_sender_is_killed() {
    let world = World::with_safe();
    let token = world.chain.token();
    kill_at_each_step(
        &world,
        SAFE_READS,
        &format!("call {token} transfer(address,uint256) {PAYEE} 1"),
        || world.chain.tokens(token),
    );
}

/// Decides a payment of 1 again and again, and sends SIGKILL to the sender one request later each time.
fn kill_at_each_step(world: &World, skipped: u64, payment: &str, paid: impl Fn() -> u64) {
    let mut steps = Vec::new();
    for step in 1..200 {
        world.decide(payment);
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let mut sender =
            world.command(&format!("send {FAST} --rpc http://{}", listener.local_addr().unwrap()));
        let log = world.path("killed.log");
        let sender = Process(
            sender.stdout(Stdio::null()).stderr(std::fs::File::create(&log).unwrap()).spawn().unwrap(),
        );
        let mut calls = 0;
        // The chain has carried out the call at which the sender dies, but the sender has no answer.
        let last = until("the step", || {
            while let Some((mut stream, method, answer)) = relay(&listener, world) {
                calls += 1;
                if calls == skipped + step {
                    return Some(Some((stream, method)));
                }
                if method == "eth_getTransactionReceipt" && answer.contains("blockNumber") {
                    world.chain.call("anvil_mine", json!([2]));
                }
                write!(
                    stream,
                    "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{answer}",
                    answer.len()
                )
                .unwrap();
            }
            std::fs::read_to_string(&log).unwrap().contains("executed").then_some(None)
        });
        drop(sender);
        let _again = world.sends("");
        assert!(world.mines_until(DONE)["result"]["transaction"].is_string(), "{last:?}");
        assert_eq!((paid(), world.chain.nonce(&world.sender) - 1), (step, step));
        let Some((_, method)) = last else { break };
        steps.push(method);
    }
    println!("killed at {} steps: {steps:?}", steps.len());
    assert!(steps.len() < 199 && steps.iter().any(|it| it == "eth_sendRawTransaction"), "{steps:?}");
    assert_eq!(steps.last().map(String::as_str), Some("eth_getTransactionReceipt"));
}

/// Removes the block with a transaction, and the transaction with it.
fn reorganise(world: &World, snapshot: &Value) {
    assert_eq!(world.chain.call("evm_revert", json!([snapshot])), true);
}

#[test]
fn after_a_reorganisation_the_same_bytes_are_sent_again() {
    let world = World::new();
    pays(&world);
    let (snapshot, _sender) = (world.chain.call("evm_snapshot", json!([])), world.sends(""));
    let hash = world.sent();
    until("the payment", || (world.chain.balance(PAYEE) == U256::ONE).then_some(()));
    world.chain.mine();
    assert_eq!(world.task()["state"], "leased", "one block on top is not final");
    world.chain.call("evm_setAutomine", json!([false]));
    reorganise(&world, &snapshot);
    assert_eq!((world.sent(), world.chain.balance(PAYEE)), (hash.clone(), U256::ZERO));
    assert_eq!(world.mines_until(DONE)["result"]["transaction"], hash);
    assert_paid(&world, 1, 1);
}

#[test]
fn a_reorganisation_that_drops_an_earlier_transaction_of_the_account_leaves_no_gap() {
    let world = World::new();
    pays(&world);
    let snapshot = world.chain.call("evm_snapshot", json!([]));
    uses_account(&world, 1, 5);
    until("the other transaction", || (world.chain.nonce(&world.sender) == 2).then_some(()));
    let sender = world.sends("");
    until("the payment", || (world.chain.balance(PAYEE) == U256::ONE).then_some(()));
    drop(sender);
    reorganise(&world, &snapshot);
    let _sender = world.sends("");
    world.mines_until(DONE);
    assert_paid(&world, 1, 1);
}

#[test]
fn a_stuck_transaction_is_replaced_up_to_the_limit_and_then_waits() {
    let world = World::new();
    pays(&world);
    world.chain.call("evm_setAutomine", json!([false]));
    let _sender = world.sends("--fee-max 50gwei");
    let first = world.sent();
    // Blocks that have no room for it, while fees rise.
    world.chain.call("evm_setBlockGasLimit", json!([30_000]));
    let mut fee = 1;
    until("the limit", || {
        mine_at(&world, fee.min(80));
        fee += 2;
        world.task().to_string().contains("waits for lower fees").then_some(())
    });
    let attempts = world.attempts();
    let fees = |attempt: &Value| {
        [0, 1].map(|nth| attempt["fees"][nth].as_str().unwrap().parse::<U256>().unwrap().to::<u64>())
    };
    assert!(
        attempts.len() > 1 && attempts.iter().all(|it| it["nonce"] == 1 && fees(it)[0] <= 50_000_000_000),
        "{attempts:?}"
    );
    assert!(
        attempts
            .windows(2)
            .all(|pair| (0..2).all(|nth| fees(&pair[1])[nth] * 10 >= fees(&pair[0])[nth] * 11))
    );
    assert_paid(&world, 0, 0);
    world.chain.call("evm_setBlockGasLimit", json!([30_000_000]));
    assert_ne!(world.mines_until(DONE)["result"]["transaction"], first);
    assert_paid(&world, 1, 1);
}

#[test]
fn a_decision_whose_time_ends_while_it_is_stuck_frees_its_nonce() {
    let world = World::new();
    world.decide(&format!("pay {PAYEE} 1wei --within 1h"));
    world.chain.call("evm_setAutomine", json!([false]));
    let _sender = world.sends("");
    world.sent();
    world.chain.call("evm_setBlockGasLimit", json!([30_000]));
    world.chain.call("evm_mine", json!([synod_chain::now() + 7_200]));
    assert!(world.mines_until(r#""state":"dead""#).to_string().contains("the time of the decision is over"));
    assert_paid(&world, 0, 1);
}

/// Another program sends from the sender's account.
fn uses_account(world: &World, nonce: u64, fee: u64) {
    world.chain.call("anvil_impersonateAccount", json!([world.sender]));
    let (nonce, fee) = (format!("{nonce:#x}"), gwei(fee));
    let transfer = json!({"from": world.sender, "to": RICH, "gas": "0x5208", "nonce": nonce, "maxFeePerGas": fee, "maxPriorityFeePerGas": fee});
    world.chain.call("eth_sendTransaction", json!([transfer]));
}

#[test]
fn an_account_that_others_use_loses_nothing() {
    let world = World::new();
    pays(&world);
    world.chain.call("evm_setAutomine", json!([false]));
    uses_account(&world, 1, 5);
    let _sender = world.sends("");
    until("the reason", || world.task().to_string().contains("another program has sent").then_some(()));
    world.chain.mine();
    let first = world.sent();
    uses_account(&world, 2, 90);
    assert_ne!(world.mines_until(DONE)["result"]["transaction"], first);
    assert_paid(&world, 1, 3);
}

#[test]
fn a_decision_that_another_sender_executes_first_is_done() {
    let world = World::new();
    pays(&world);
    world.chain.call("evm_setAutomine", json!([false]));
    let _sender = world.sends("");
    let own = world.chain.call("eth_getTransactionByHash", json!([world.sent()]));
    let copy = json!({"from": RICH, "to": own["to"], "data": own["input"], "gas": own["gas"], "maxFeePerGas": gwei(90), "maxPriorityFeePerGas": gwei(90)});
    world.chain.call("eth_sendTransaction", json!([copy]));
    assert_eq!(world.mines_until(DONE)["result"]["executed"], "by another sender");
    assert_paid(&world, 1, 1);
}

#[test]
fn the_sender_waits_at_its_daily_limit_without_funds_and_for_a_call_that_fails() {
    let world = World::new();
    let ballot = pays(&world);
    // The deployment has cost more than this, in an earlier process.
    let sender = world.sends("--day-max 0.001eth");
    world.mines_until("waits for the daily limit");
    assert!(
        world.json(&format!("execute {ballot} {FAST} --day-max 0.001eth --dry-run"))["warning"].is_string()
    );
    drop(sender);
    world.chain.call("anvil_setBalance", json!([world.sender, "0x1"]));
    let _sender = world.sends("");
    world.mines_until("waits for funds");
    world.chain.call("anvil_setBalance", json!([world.contract, "0x0"]));
    // Funds that came sooner could pay for an attempt that has tried the call while it still worked.
    world.mines_until("does the contract have the amount?");
    world.chain.fund(&world.sender);
    let before = until("the task", || world.task()["attempts"].as_u64());
    until("an attempt with funds", || {
        Some(world.task())
            .filter(|task| task["attempts"].as_u64() > Some(before) && task["state"] != "leased")
    });
    assert_paid(&world, 0, 0);
    world.chain.fund(&world.contract);
    world.mines_until(DONE);
    assert_paid(&world, 1, 1);
}
