//! The contracts by themselves: every refusal, the rules, and the gas.

use crate::rig::Chain;
use alloy::primitives::{Address, B256, Signature, U256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::SolCall;
use serde_json::json;
use synod_chain::contracts::{self, Anchors, Decision, Decisions, Roster, Seat};
use synod_chain::rpc::Receipt;
use synod_values::vote::Rule;

alloy::sol! {
    function hit(uint256 number);
    function allow();
    function remember(bytes call);
    function callBack();
}

/// A contract with seats of weight 1.
struct Deployed<'c> {
    chain: &'c Chain,
    contract: Address,
    /// By account.
    keys: Vec<PrivateKeySigner>,
    target: Address,
    /// That of all its decisions, so that equal arguments give an equal decision at any time.
    until: u64,
}

fn seats(keys: &[PrivateKeySigner]) -> Vec<Seat> {
    keys.iter().map(|key| Seat { account: key.address(), weight: 1, voter: "voter".to_owned() }).collect()
}

impl<'c> Deployed<'c> {
    fn new(chain: &'c Chain, count: u8) -> Deployed<'c> {
        let mut keys: Vec<_> =
            (1..=count).map(|nth| PrivateKeySigner::from_bytes(&B256::repeat_byte(nth)).unwrap()).collect();
        keys.sort_by_key(PrivateKeySigner::address);
        let roster = Roster { version: 0, seats: seats(&keys), rule: Rule::Byzantine, k: None };
        let contract = chain.send(None, roster.deployment()).unwrap().contract_address.unwrap();
        Deployed { chain, contract, keys, target: chain.target(), until: synod_chain::now() + 3_600 }
    }

    fn decision(&self, ballot: u64, call: &impl SolCall) -> Decision {
        let (space, terms, until) = (contracts::space("space"), contracts::space("terms"), self.until);
        Decision {
            space,
            ballot,
            terms,
            until,
            seats: 1,
            to: self.target,
            value: U256::ZERO,
            data: call.abi_encode().into(),
        }
    }

    fn sign(&self, decision: &Decision, signers: usize) -> Vec<Signature> {
        let digest = contracts::digest(31_337, self.contract, decision);
        self.keys[..signers].iter().map(|key| key.sign_hash_sync(&digest).unwrap()).collect()
    }

    fn call(&self, decision: &Decision, signatures: &[Signature]) -> Vec<u8> {
        let signatures = signatures.iter().flat_map(Signature::as_bytes).collect::<Vec<u8>>().into();
        Decisions::executeCall { decision: decision.clone(), signatures }.abi_encode()
    }

    fn execute(&self, decision: &Decision, signatures: &[Signature]) -> Result<Receipt, String> {
        self.chain.send(Some(self.contract), self.call(decision, signatures))
    }

    #[track_caller]
    fn refuses(&self, decision: &Decision, signatures: &[Signature], because: &str) {
        let why = self.execute(decision, signatures).unwrap_err();
        assert!(why.contains(because), "{why}");
    }
}

fn hits(number: u64) -> hitCall {
    hitCall { number: U256::from(number) }
}

#[test]
fn a_decision_needs_enough_signatures_of_different_seats_over_exactly_itself() {
    let chain = Chain::start();
    let (four, twin) = (Deployed::new(&chain, 4), Deployed::new(&chain, 4));
    let decision = four.decision(1, &hits(1));
    let [a, b, c] = four.sign(&decision, 3)[..] else { unreachable!() };
    let fifth = PrivateKeySigner::random()
        .sign_hash_sync(&contracts::digest(31_337, four.contract, &decision))
        .unwrap();
    let order = "0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141".parse::<U256>().unwrap();
    let mirrored = Signature::new(c.r(), order - c.s(), !c.v());
    let zero = Signature::new(U256::ZERO, U256::ZERO, false);
    four.refuses(&decision, &[], "the weight 0, and 3 is needed");
    four.refuses(&decision, &[a, b], "the weight 2, and 3 is needed");
    for third in [fifth, b, a, mirrored, zero] {
        four.refuses(&decision, &[a, b, third], "signature 2 is not");
    }
    let cut = Decisions::executeCall { decision: decision.clone(), signatures: vec![0; 64].into() };
    assert!(chain.send(Some(four.contract), cut.abi_encode()).unwrap_err().contains("signature 0"));
    for changed in [
        Decision { space: B256::ZERO, ..decision.clone() },
        Decision { ballot: 2, ..decision.clone() },
        Decision { terms: B256::ZERO, ..decision.clone() },
        Decision { until: decision.until + 1, ..decision.clone() },
        Decision { to: twin.target, ..decision.clone() },
        Decision { value: U256::ONE, ..decision.clone() },
        four.decision(1, &hits(2)),
    ] {
        four.refuses(&changed, &[a, b, c], "is not that of a seat");
    }
    twin.refuses(&decision, &[a, b, c], "is not that of a seat");
    chain.call("anvil_setChainId", json!([1]));
    four.refuses(&decision, &[a, b, c], "is not that of a seat");
    chain.call("anvil_setChainId", json!([31_337]));
    four.execute(&decision, &[a, b, c]).unwrap();
}

#[test]
fn nothing_is_executed_twice_or_late_and_a_failed_call_can_be_repeated() {
    let chain = Chain::start();
    let four = Deployed::new(&chain, 4);
    let signed = |decision: Decision| (four.sign(&decision, 3), decision);
    let (signatures, unlucky) = signed(four.decision(1, &hits(13)));
    four.refuses(&unlucky, &signatures, "the call fails: unlucky");
    chain.send(Some(four.target), allowCall {}.abi_encode()).unwrap();
    four.execute(&unlucky, &signatures).unwrap();
    four.refuses(&unlucky, &signatures, "executed already");
    let (signatures, same_ballot) = signed(four.decision(1, &hits(2)));
    four.refuses(&same_ballot, &signatures, "executed already");

    let (signatures, returning) = signed(four.decision(2, &callBackCall {}));
    chain
        .send(
            Some(four.target),
            rememberCall { call: four.call(&returning, &signatures).into() }.abi_encode(),
        )
        .unwrap();
    four.refuses(&returning, &signatures, "the call fails: the decision was executed already");

    let (signatures, late) = signed(four.decision(3, &hits(3)));
    chain.call("evm_mine", json!([late.until + 1]));
    four.refuses(&late, &signatures, "is over");
}

#[test]
fn only_a_decision_changes_the_seats_and_that_voids_old_signatures() {
    let chain = Chain::start();
    let four = Deployed::new(&chain, 4);
    let seat = |next: Vec<Seat>| Decisions::seatCall { next, rule: Rule::Unanimous as u8, k: 0 };
    let change = |next| Decision { to: four.contract, ..four.decision(1, &seat(next)) };
    let one = seats(&four.keys[..1]);
    assert!(
        chain
            .send(Some(four.contract), seat(one.clone()).abi_encode())
            .unwrap_err()
            .contains("only a decision")
    );
    for wrong in [
        vec![],
        [one.clone(), one.clone()].concat(),
        vec![Seat { weight: 0, ..one[0].clone() }],
        vec![Seat { account: Address::ZERO, ..one[0].clone() }],
    ] {
        four.refuses(&change(wrong.clone()), &four.sign(&change(wrong), 3), "the seats are not valid");
    }
    let (change, old) = (change(one.clone()), four.decision(2, &hits(1)));
    four.execute(&change, &four.sign(&change, 3)).unwrap();
    let roster = chain.runtime.block_on(Roster::read(&chain.rpc, four.contract)).unwrap();
    assert_eq!(roster, Roster { version: 2, seats: one, rule: Rule::Unanimous, k: None });
    four.refuses(&old, &four.sign(&old, 4), "the seats have changed");
    let new = Decision { seats: 2, ..old };
    four.refuses(&new, &four.sign(&new, 2), "signature 1 is not");
    four.execute(&new, &four.sign(&new, 1)).unwrap();
}

#[test]
fn the_rules_are_those_of_ballots() {
    let chain = Chain::start();
    let contract = Deployed::new(&chain, 4).contract;
    for total in (0..=20).chain([99, 100, 101, (1 << 53) - 1]) {
        for (rule, k) in Rule::ALL.iter().flat_map(|rule| [None, Some(1), Some(7)].map(|k| (*rule, k))) {
            let call = Decisions::quorumCall { total, rule: rule as u8, k: k.unwrap_or(0) };
            let found = chain.runtime.block_on(chain.rpc.read(contract, &call, "latest"));
            assert_eq!(found.ok(), rule.needed(total, k).ok(), "{rule} of {total}, k {k:?}");
        }
    }
}

#[test]
fn gas_is_at_most_a_twentieth_above_the_design() {
    let (chain, mut rows) = (Chain::start(), Vec::new());
    for (signers, count, design) in [(3, 4, 80_083), (4, 4, 87_137), (7, 10, 108_311), (34, 50, 298_819)] {
        let deployed = Deployed::new(&chain, count);
        let decision = deployed.decision(1, &hits(1));
        let receipt = deployed.execute(&decision, &deployed.sign(&decision, signers)).unwrap();
        rows.push((format!("{signers} signatures of {count}"), receipt.gas_used.to::<u64>(), design));
    }
    let contract = Deployed::new(&chain, 4).contract;
    let anchors =
        chain.runtime.block_on(chain.rpc.read(contract, &Decisions::anchorsCall {}, "latest")).unwrap();
    let [space, digest, outcomes] = ["a", "b", "c"].map(contracts::space);
    let anchor = |index| {
        chain.send(Some(anchors), Anchors::anchorCall { space, index, chain: digest, outcomes }.abi_encode())
    };
    for (what, index, design) in [("first anchor", 7, 47_977), ("later anchor", 8, 30_877)] {
        rows.push((what.to_owned(), anchor(index).unwrap().gas_used.to(), design));
    }
    assert!(anchor(8).unwrap_err().contains("anchored index 8 already"));
    println!("{:<44}{:>8}{:>8}", "", "gas", "design");
    rows.iter().for_each(|(what, gas, design)| println!("{what:<44}{gas:>8}{design:>8}"));
    println!("{:<44}{:>16}", "a transaction for each of 4 votes", 322_252);
    assert!(rows.iter().all(|(_, gas, design)| gas * 100 <= design * 105), "{rows:?}");
}

#[test]
fn an_approval_counts_once_and_only_for_its_seat_and_decision() {
    let chain = Chain::start();
    let four = Deployed::new(&chain, 4);
    let execute = |decision: &Decision, accounts: [Address; 3]| {
        let signatures = accounts.map(synod_chain::votes::approval).concat().into();
        chain.send(
            Some(four.contract),
            Decisions::executeCall { decision: decision.clone(), signatures }.abi_encode(),
        )
    };
    let (decision, stranger) = (four.decision(1, &hits(1)), Address::repeat_byte(0xff));
    let [a, b, c, d] = [0, 1, 2, 3].map(|nth| four.keys[nth].address());
    let approve = format!("approveHash(bytes32) {}", contracts::digest(31_337, four.contract, &decision));
    for account in [a, b, c, stranger].map(|account| account.to_string()) {
        chain.fund(&account);
        chain.calls(&account, four.contract, &approve);
    }
    for third in [b, d, stranger] {
        assert!(execute(&decision, [a, b, third]).unwrap_err().contains("signature 2"));
    }
    assert!(execute(&four.decision(2, &hits(1)), [a, b, c]).unwrap_err().contains("signature 0"));
    execute(&decision, [a, b, c]).unwrap();
    let idle = Decision { to: stranger, ..four.decision(2, &hits(1)) };
    four.refuses(&idle, &four.sign(&idle, 3), "is not a contract");
}

#[test]
fn the_contract_answers_as_a_receiver_of_erc_721_and_erc_1155() {
    let chain = Chain::start();
    let own = Deployed::new(&chain, 4).contract;
    for (function, rest, magic) in [
        ("onERC721Received(address,address,uint256,bytes)", "1", "0x150b7a02"),
        ("onERC1155Received(address,address,uint256,uint256,bytes)", "1 2", "0xf23a6e61"),
        ("onERC1155BatchReceived(address,address,uint256[],uint256[],bytes)", "[1] [2]", "0xbc197c81"),
    ] {
        assert_eq!(
            chain.read(own, &format!("{function} {own} {own} {rest} 0x00")).to_string(),
            format!("{magic:0<66}")
        );
    }
    let supports = |id| chain.read(own, &format!("supportsInterface(bytes4) {id}"))[31];
    assert_eq!(["0x01ffc9a7", "0x150b7a02", "0x4e2312e0", "0xffffffff"].map(supports), [1, 1, 1, 0]);
}
