//! What real nodes and providers impose and `anvil` does not, through a proxy in front of it.

use crate::rig::{DONE, NOW, PAYEE, RICH, World};
use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::Decodable2718;
use alloy::primitives::{Bytes, U64, U256};
use alloy::sol_types::SolCall;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use synod_chain::contracts::Decisions;
use synod_chain::rpc::Rpc;

type Answer = Result<Value, String>;
/// Passes a call on to the chain.
type Ask<'a> = &'a dyn Fn(&str, &Value) -> Answer;

/// Serves the chain by this rule until the tests end. Returns the option that leads there.
fn provider(world: &World, rule: impl Fn(&str, &Value, Ask<'_>) -> Answer + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (option, chain) =
        (format!("--rpc http://{}", listener.local_addr().unwrap()), world.chain.address.clone());
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let rpc = Rpc::new(&format!("http://{chain}")).unwrap();
        let ask = |method: &str, params: &Value| {
            runtime.block_on(rpc.call(method, params.clone())).map_err(|error| match error {
                synod_chain::Error::Reverted(bytes) => format!("revert {bytes}"),
                other => other.to_string(),
            })
        };
        for mut stream in listener.incoming().flatten() {
            let (mut from, mut length) = (BufReader::new(&stream), 0);
            for line in from.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()) {
                length =
                    line.strip_prefix("content-length: ").map_or(length, |length| length.parse().unwrap());
            }
            let Ok(call) = serde_json::from_reader::<_, Value>(from.take(length)) else { continue };
            let answer = match rule(call["method"].as_str().unwrap(), &call["params"], &ask) {
                Ok(result) => json!({"result": result}),
                Err(why) => {
                    json!({"error": {"code": -32000, "message": why, "data": why.strip_prefix("revert ")}})
                }
            };
            let _ = write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{answer}");
        }
    });
    option
}

fn number(value: &Value) -> Option<u64> {
    serde_json::from_value::<U64>(value.clone()).ok().map(|number| number.to())
}

/// A full node of a rollup: it has the state of 128 blocks, and a block is final under 200 others.
fn full_node(method: &str, params: &Value, ask: Ask<'_>) -> Answer {
    let head = number(&ask("eth_blockNumber", &json!([]))?).unwrap();
    match method {
        "eth_getBlockByNumber" if params[0] == "finalized" => {
            ask(method, &json!([U64::from(head - 200), false]))
        }
        "eth_call" | "eth_getTransactionCount"
            if number(&params[1]).is_some_and(|block| block + 128 <= head) =>
        {
            Err("missing trie node".into())
        }
        _ => ask(method, params),
    }
}

fn mines_far_until(world: &World, text: &str) -> Value {
    crate::rig::until(text, || {
        world.chain.call("anvil_mine", json!([20]));
        Some(world.task()).filter(|task| task.to_string().contains(text))
    })
}

#[test]
fn a_node_with_the_state_of_128_blocks_is_enough() {
    let world = World::new();
    world.chain.call("anvil_mine", json!([220]));
    let _sender = world.starts(&format!("send --as sender --poll-ms 10 {}", provider(&world, full_node)));
    world.decide(&format!("pay {PAYEE} 1wei"));
    assert!(mines_far_until(&world, DONE)["result"]["transaction"].is_string());

    // Another program takes its nonce, and another sender executes the decision.
    world.chain.call("evm_setAutomine", json!([false]));
    world.decide(&format!("pay {PAYEE} 1wei"));
    let own = world.chain.call("eth_getTransactionByHash", json!([world.sent()]));
    world.chain.call("anvil_impersonateAccount", json!([world.sender]));
    let fee = "0x14f46b0400";
    for mut call in [
        json!({"from": world.sender, "to": RICH, "gas": "0x5208", "nonce": own["nonce"]}),
        json!({"from": RICH, "to": own["to"], "data": own["input"], "gas": own["gas"]}),
    ] {
        (call["maxFeePerGas"], call["maxPriorityFeePerGas"]) = (fee.into(), fee.into());
        world.chain.call("eth_sendTransaction", json!([call]));
    }
    let head = || number(&world.chain.call("eth_blockNumber", json!([]))).unwrap();
    let before = head();
    assert_eq!(mines_far_until(&world, "by another sender")["state"], "done");
    assert!(head() > before + 200, "it has not waited for a final block");
    assert_eq!(world.chain.balance(PAYEE), U256::from(2));
}

#[test]
fn the_daily_limit_counts_the_data_fee_of_a_rollup() {
    let world = World::new();
    let rollup = provider(&world, |method, params, ask| {
        let mut answer = ask(method, params)?;
        if method == "eth_getTransactionReceipt" && answer.is_object() {
            answer["l1Fee"] = json!(U256::from(10).pow(U256::from(18)));
        }
        Ok(answer)
    });
    let _sender = world.starts(&format!("send --as sender --poll-ms 10 {rollup}"));
    for outcome in [DONE, "waits for the daily limit"] {
        world.decide(&format!("pay {PAYEE} 1wei"));
        mines_far_until(&world, outcome);
    }
    assert_eq!(world.chain.balance(PAYEE), U256::from(1));
}

/// A provider that searches at most so many blocks at a time.
pub fn searching(world: &World, most: u64) -> String {
    provider(world, move |method, params, ask| {
        let [from, to] = ["fromBlock", "toBlock"].map(|end| number(&params[0][end]).unwrap_or(0));
        if method == "eth_getLogs" && to - from >= most {
            Err("too many blocks".into())
        } else {
            ask(method, params)
        }
    })
}

/// Two anchors, with 30 blocks between them.
fn anchored(world: &World) {
    for _ in 0..2 {
        world.json("synod kv put plan true");
        world.json(&format!("anchor {NOW}"));
        world.chain.call("anvil_mine", json!([30]));
    }
}

#[test]
fn anchors_are_read_from_a_provider_that_searches_five_blocks_at_a_time() {
    let world = World::new();
    anchored(&world);
    let limit = |most| searching(&world, most);
    let all = world.run("anchors --as sender");
    assert_eq!((all.1.lines().count(), &all), (2, &world.run(&format!("anchors --as sender {}", limit(5)))));
    world.fails(&format!("anchors --as sender {}", limit(0)), "too many blocks");
    assert_eq!(world.run("anchors --as sender --from-block 20").1.lines().count(), 1);
    world.fails("anchors --as sender --from-block 9999", "after the newest one");
}

/// The gas that the data of each transaction costs.
const DATA_GAS: u64 = 9_000;
/// The first block of the newest search.
static SEARCHED: AtomicU64 = AtomicU64::new(0);

/// Contracts see the block numbers of Ethereum, and gas includes the cost of data.
fn arbitrum(method: &str, params: &Value, ask: Ask<'_>) -> Answer {
    let of_ethereum = |own: u64| 20_000_000 + own / 4;
    if method == "eth_sendRawTransaction" {
        let bytes: Bytes = serde_json::from_value(params[0].clone()).unwrap();
        if TxEnvelope::decode_2718(&mut &*bytes.0).unwrap().gas_limit() < 21_000 + DATA_GAS {
            return Err("intrinsic gas too low".into());
        }
    }
    let mut result = ask(method, params)?;
    match method {
        "eth_estimateGas" => result = json!(U64::from(number(&result).unwrap() + DATA_GAS)),
        "eth_getBlockByNumber" => {
            result["l1BlockNumber"] = json!(U64::from(of_ethereum(number(&result["number"]).unwrap())))
        }
        "eth_call" if params[0]["data"] == json!(Bytes::from(Decisions::bornCall {}.abi_encode())) => {
            let own: U256 = serde_json::from_value(result).unwrap();
            result = format!("{:#066x}", of_ethereum(own.to())).into();
        }
        "eth_getLogs" => SEARCHED.store(number(&params[0]["fromBlock"]).unwrap(), Relaxed),
        _ => {}
    }
    Ok(result)
}

#[test]
fn on_arbitrum_the_search_for_anchors_begins_at_the_deployment() {
    let world = World::new();
    world.chain.call("anvil_mine", json!([100]));
    world.json(&format!("deploy heron wren robin {NOW}"));
    anchored(&world);
    let (exit, said) = world.run(&format!("anchors --as sender {}", provider(&world, arbitrum)));
    assert_eq!((exit, said.lines().count()), (0, 2), "{said}");
    assert!((95..=102).contains(&SEARCHED.load(Relaxed)), "{SEARCHED:?}");
}

#[test]
fn on_arbitrum_the_transfer_that_frees_a_nonce_has_enough_gas() {
    let world = World::new();
    world.decide(&format!("pay {PAYEE} 1wei --within 1h"));
    world.chain.call("evm_setAutomine", json!([false]));
    let _sender = world.sends(&provider(&world, arbitrum));
    world.sent();
    world.chain.call("evm_setBlockGasLimit", json!([50_000]));
    world.chain.call("evm_mine", json!([synod_chain::now() + 7_200]));
    assert!(world.mines_until(r#""state":"dead""#).to_string().contains("the time of the decision is over"));
    assert_eq!((world.chain.balance(PAYEE), world.chain.nonce(&world.sender)), (U256::ZERO, 2));
}

#[test]
fn a_new_geth_gets_the_transaction_although_it_has_no_receipts_and_no_final_block() {
    let (world, refused) = (World::bare(), AtomicU64::new(0));
    let geth = provider(&world, move |method, params, ask| {
        let is_new = ask("eth_blockNumber", &json!([]))? == "0x0";
        match method {
            "eth_getTransactionReceipt" | "eth_getTransactionByHash"
                if is_new || refused.fetch_add(1, Relaxed) < 3 =>
            {
                Err("transaction indexing is in progress".into())
            }
            "eth_getBlockByNumber" if params[0] == "finalized" && is_new => {
                Err("finalized block not found".into())
            }
            "eth_getBlockByNumber" => ask(method, &json!(["latest", false])),
            // The block comes only after the node has refused a repetition.
            "eth_sendRawTransaction" => {
                ask(method, params).inspect_err(|_| drop(ask("evm_mine", &json!([]))))
            }
            _ => ask(method, params),
        }
    });
    world.chain.call("evm_setAutomine", json!([false]));
    world.json(&format!("deploy heron wren --as sender --poll-ms 10 {geth}"));
    assert_eq!(world.chain.nonce(&world.sender), 1);
}

/// Calls a server that gives this answer. Returns the head of the request, and the error.
fn answered(login: &str, answer: Value) -> (String, synod_chain::Error) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let rpc = Rpc::new(&format!("http://{login}{}", listener.local_addr().unwrap())).unwrap();
    let server = std::thread::spawn(move || {
        let (mut stream, answer) = (listener.accept().unwrap().0, answer.to_string());
        let lines = BufReader::new(&stream).lines().map_while(Result::ok);
        let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
        write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{answer}", answer.len()).unwrap();
        (head.join("\n"), stream)
    });
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let error = runtime.block_on(rpc.call::<Value>("eth_call", json!([]))).unwrap_err();
    (server.join().unwrap().0, error)
}

#[test]
fn a_revert_is_read_in_each_form() {
    let data = crate::rig::encode("Error(string) unlucky");
    for error in [
        json!({"message": "execution reverted", "data": data}),
        json!({"message": "VM Exception: reverted", "data": {"message": "reverted", "data": data}}),
        json!({"message": "VM execution error", "data": format!("Reverted {data}")}),
        json!({"message": "Execution Reverted", "data": {"originalError": {"data": data}}}),
    ] {
        assert_eq!(answered("", json!({"error": error})).1.to_string(), "unlucky");
    }
    assert!(answered("", json!({"message": "slow down"})).1.to_string().contains("no JSON-RPC"));
}

#[test]
fn the_password_of_the_url_is_sent_and_never_shown() {
    let (head, error) = answered("ada:p%40ss@", json!({"error": {"message": "bad p@ss in YWRhOnBAc3M="}}));
    assert!(head.contains("authorization: Basic YWRhOnBAc3M=") && !head.contains("ada"), "{head}");
    assert_eq!(error.to_string(), "eth_call at 127.0.0.1: bad … in …");
    assert!(!answered("", json!({})).0.contains("authorization"));
    assert!(Rpc::new("http://ada:pa/ss@127.0.0.1:8545").is_err());
}
