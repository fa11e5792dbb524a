//! JSON-RPC to a node of the chain. Its URL often contains a secret, so no message repeats more than its host.

use crate::{Error, Result, harmless};
use alloy::primitives::{Address, B256, Bytes, U64, U128, U256};
use alloy::sol_types::SolCall;
use base64::prelude::{BASE64_STANDARD, Engine};
use http_body_util::{BodyExt, Full, Limited};
use hyper::{Request, Uri};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use percent_encoding::percent_decode_str;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);
const ANSWER_MAX: usize = 64 << 20;

/// A node of the chain.
#[derive(Clone)]
pub struct Rpc {
    /// Without user and password.
    url: Uri,
    /// User and password, in Base64.
    credentials: Option<String>,
    /// The parts of the URL that a provider may quote in an error, longest first.
    secrets: Vec<String>,
    client: Clients,
}

#[derive(Clone)]
enum Clients {
    Plain(Client<HttpConnector, Full<hyper::body::Bytes>>),
    Tls(Client<HttpsConnector<HttpConnector>, Full<hyper::body::Bytes>>),
}

/// The fields of a block that the sender needs.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Block {
    /// Its height.
    pub number: U64,
    /// Its hash.
    pub hash: B256,
    /// On Arbitrum: the block of Ethereum that its contracts see as `block.number`.
    pub l1_block_number: Option<U64>,
    /// Its time, in seconds since 1970.
    pub timestamp: U64,
    /// The lowest fee per gas in it.
    pub base_fee_per_gas: U128,
}

/// A transaction that is in a block.
#[derive(Clone, Debug, Deserialize, serde::Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct Receipt {
    pub transaction_hash: B256,
    pub block_number: U64,
    /// 1 if it succeeded.
    pub status: U64,
    pub gas_used: U64,
    pub effective_gas_price: U128,
    /// What a rollup such as Optimism or Base charges for the data, besides the gas.
    pub l1_fee: Option<U256>,
    pub contract_address: Option<Address>,
}

impl Receipt {
    /// What its sender has paid, in wei.
    pub fn cost(&self) -> U256 {
        let gas = U256::from(self.gas_used) * U256::from(self.effective_gas_price);
        gas.saturating_add(self.l1_fee.unwrap_or_default())
    }
}

pub(crate) fn no_contract(contract: Address) -> Error {
    Error::NotNow(format!(
        "this chain has no contract of Synod and no Safe at {contract}; check the address and $SYNOD_CHAIN_RPC"
    ))
}

/// Whether geth cannot look up transactions yet. Only the text tells: its code is that of most errors.
pub(crate) fn is_indexing(error: &Error) -> bool {
    matches!(error, Error::NotNow(why) if why.contains("indexing is in progress"))
}

/// The bytes of a revert, if this error is one. Nodes put them in `data`, after a word there, or in an object there.
fn reverted(error: &Value) -> Option<Bytes> {
    let texts =
        |paths: &[&str]| paths.iter().filter_map(|path| error.pointer(path)?.as_str()).collect::<Vec<_>>();
    let is_revert = texts(&["/message", "/data", "/data/message"]).concat().to_lowercase().contains("revert");
    let places = texts(&["/data", "/data/data", "/data/result", "/data/originalError/data"]);
    let bytes = places.iter().find_map(|text| text[text.find("0x")?..].parse().ok());
    is_revert.then(|| bytes.unwrap_or_default())
}

impl Rpc {
    /// Does not connect yet.
    pub fn new(url: &str) -> Result<Rpc> {
        let wrong = || {
            Error::Usage(
                "the URL of the chain is not valid; give one such as http://127.0.0.1:8545, and percent-encode a password".to_owned(),
            )
        };
        let (url, builder): (Uri, _) =
            (url.parse().map_err(|_| wrong())?, Client::builder(TokioExecutor::new()));
        let client = match url.scheme_str() {
            Some("http") => Clients::Plain(builder.build_http()),
            Some("https") => {
                let roots = HttpsConnectorBuilder::new().with_native_roots();
                let roots = roots.map_err(|error| {
                    Error::Usage(format!("cannot read the system's certificates: {error}"))
                })?;
                Clients::Tls(builder.build(roots.https_only().enable_http1().build()))
            }
            _ => return Err(wrong()),
        };
        let authority = url.authority().ok_or_else(wrong)?.as_str();
        let (login, host) = authority.rsplit_once('@').unwrap_or(("", authority));
        let rest = url.path_and_query().map_or("/", |rest| rest.as_str());
        let bare = Uri::builder().scheme(url.scheme_str().unwrap_or_default()).authority(host);
        let bare = bare.path_and_query(rest).build().map_err(|_| wrong())?;
        if bare.port().is_none() && bare.host() != Some(host.trim_end_matches(':')) {
            // Such as a password with a slash, whose user would be taken for the host.
            return Err(wrong());
        }
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let decoded = [user, password].map(|part| percent_decode_str(part).collect::<Vec<u8>>());
        let credentials = (!login.is_empty()).then(|| BASE64_STANDARD.encode(decoded.join(&b':')));
        let [user, password] = decoded.map(|part| String::from_utf8_lossy(&part).into_owned());
        let long = rest.split(['/', '?', '&', '=']).chain([&*user]).filter(|part| part.len() >= 8);
        let secrets = long.chain([&*password]).chain(credentials.as_deref()).filter(|part| !part.is_empty());
        let mut secrets: Vec<_> = secrets.map(str::to_owned).collect();
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        Ok(Rpc { url: bare, credentials, secrets, client })
    }

    /// Calls a method.
    pub async fn call<T: DeserializeOwned>(&self, method: &str, params: Value) -> Result<T> {
        let failed = |why: &str| {
            let host = self.url.host().unwrap_or_default();
            let why = self.secrets.iter().fold(why.to_owned(), |why, secret| why.replace(secret, "…"));
            Error::NotNow(format!(
                "{method} at {host}: {}",
                harmless(&why.chars().take(300).collect::<String>())
            ))
        };
        let body = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
        let answer = tokio::time::timeout(TIMEOUT, self.post(body.to_string())).await;
        let mut answer = answer.unwrap_or(Err("no answer in time".to_owned())).map_err(|why| failed(&why))?;
        let (error, result) = (answer["error"].take(), answer["result"].take());
        let message = error["message"].as_str().unwrap_or("an error without a message");
        if error.is_null() {
            return serde_json::from_value(result).map_err(|_| failed("the answer has an unknown form"));
        }
        Err(reverted(&error).map_or_else(|| failed(message), Error::Reverted))
    }

    async fn post(&self, body: String) -> std::result::Result<Value, String> {
        let mut request = Request::post(&self.url).header("content-type", "application/json");
        if let Some(credentials) = &self.credentials {
            request = request.header("authorization", format!("Basic {credentials}"));
        }
        let request = request.body(Full::from(body)).map_err(|_| "the URL is not valid")?;
        let response = match &self.client {
            Clients::Plain(client) => client.request(request).await,
            Clients::Tls(client) => client.request(request).await,
        };
        let response = response.map_err(|_| "cannot connect; check $SYNOD_CHAIN_RPC")?;
        let status = response.status();
        let body = Limited::new(response.into_body(), ANSWER_MAX)
            .collect()
            .await
            .map_err(|_| "the answer broke off")?;
        let answer = serde_json::from_slice(&body.to_bytes()).ok().filter(|it: &Value| {
            // A gateway's own JSON must not pass for the result null, which means "no such transaction".
            it.get("result").is_some() || !it["error"].is_null()
        });
        answer.ok_or_else(|| format!("status {status}, and no JSON-RPC"))
    }

    /// Calls a function of a contract as of a block, without a transaction.
    pub async fn read<C: SolCall>(&self, contract: Address, call: &C, block: &str) -> Result<C::Return> {
        let call = json!({"to": contract, "data": Bytes::from(call.abi_encode())});
        let bytes: Bytes = self.call("eth_call", json!([call, block])).await?;
        C::abi_decode_returns(&bytes).map_err(|_| no_contract(contract))
    }

    /// The code of an account; empty unless it is a contract.
    pub async fn code(&self, account: Address) -> Result<Bytes> {
        self.call("eth_getCode", json!([account, "latest"])).await
    }

    /// The ID of the chain.
    pub async fn chain(&self) -> Result<u64> {
        self.call::<U64>("eth_chainId", json!([])).await.map(|id| id.to())
    }

    /// The block `latest`, `finalized`, or that of a number in hexadecimal.
    pub async fn block(&self, tag: &str) -> Result<Block> {
        self.call("eth_getBlockByNumber", json!([tag, false])).await
    }

    /// How many transactions an account has sent as of a block.
    pub async fn nonce(&self, account: Address, block: &str) -> Result<u64> {
        self.call::<U64>("eth_getTransactionCount", json!([account, block])).await.map(|nonce| nonce.to())
    }

    /// The balance of an account, in wei.
    pub async fn balance(&self, account: Address) -> Result<U256> {
        self.call("eth_getBalance", json!([account, "latest"])).await
    }
}
