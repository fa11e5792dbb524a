//! `synod serve --log nats://…`: NATS JetStream decides the order of a cluster.
//!
//! Every build has the options, and only one with the feature `nats` can follow them.

use crate::cli::common::args::{Typed, flag, option};
use crate::cli::common::exit::Failure;
use crate::cli::show::{Progress, say};
use clap::{Arg, ArgMatches};
use serde_json::{Value, json};
use std::io::ErrorKind;
use std::sync::Arc;
use synod_node::cluster::{Identity, Orderer, enter};
use synod_node::node::Config;

const FILES: [&str; 4] = ["creds", "ca", "cert", "key"];

/// The options of `synod serve`.
pub fn args() -> [Arg; 8] {
    let with = |name, value, about| option(name, value, about).requires("log");
    [
        option(
            "log",
            "URL",
            "Let NATS JetStream decide the order in a cluster: nats://HOST:PORT,…[/NAME]; the data directory remembers it",
        ),
        with(
            "nats-monitor",
            "URLS",
            "The monitoring ports of the servers, such as http://10.0.0.1:8222,…; needed to check `sync_interval`",
        ),
        with("nats-creds", "FILE", "Credentials of a NATS user"),
        with("nats-ca", "FILE", "PEM file with the CA of the NATS servers"),
        with("nats-cert", "FILE", "PEM file with a client certificate for NATS").requires("nats-key"),
        with("nats-key", "FILE", "PEM file with the key of --nats-cert").requires("nats-cert"),
        flag(
            "nats-accept-loss",
            "Start although a power cut or a lost disk of NATS can lose acknowledged data",
        )
        .requires("log"),
        flag(
            "insecure-nats",
            "Start although NATS admits clients without credentials, which can get all data and tokens",
        )
        .requires("log"),
    ]
}

/// Connects to NATS if the options or the data directory name it, and makes the node a member.
pub fn attach(config: &mut Config, matches: &ArgMatches) -> Result<(), Failure> {
    let settings = match matches.word("log") {
        None => remembered(config)?,
        Some(url) => {
            let mut settings = json!({"url": url, "monitors": matches.list("nats-monitor")});
            settings["accepts_loss"] = matches.is("nats-accept-loss").into();
            settings["is_insecure"] = matches.is("insecure-nats").into();
            for name in FILES {
                let file = matches.word(&format!("nats-{name}")).map(std::path::absolute).transpose()?;
                settings[name] = json!(file);
            }
            Some(settings)
        }
    };
    let Some(settings) = settings else { return Ok(()) };
    if config.data.join("council.key").exists() {
        return Err(Failure::usage("this directory belongs to a council; leave out --log"));
    }
    let orderer = connect(settings, &|line| say(&format!("  {line}")))?;
    enter(config, &*orderer, super::cluster::addresses(matches).as_ref(), Progress::bytes("copied"))
        .map_err(failure)?;
    config.orderer = Some(orderer);
    Ok(())
}

/// Lets a node that is no member any more open its spaces and find the others.
pub fn reopen(config: &mut Config) -> Result<(), Failure> {
    if let Some(mut settings) = remembered(config)? {
        // A node can always leave.
        (settings["accepts_loss"], settings["is_insecure"]) = (true.into(), true.into());
        config.orderer = Some(connect(settings, &|_| {})?);
        // NATS may have lost its data, and then this is the way out.
        config.on_fatal = Arc::new(|_| {});
    }
    Ok(())
}

fn remembered(config: &Config) -> Result<Option<Value>, Failure> {
    Ok(Identity::read(&config.data)?.and_then(|identity| identity.log))
}

/// An error of the cluster: wrong use, or a fault.
pub fn failure(error: std::io::Error) -> Failure {
    match error.kind() {
        ErrorKind::InvalidInput => Failure::usage(error.to_string()),
        _ => Failure::fault(error.to_string()),
    }
}

#[cfg(feature = "nats")]
fn connect(settings: Value, say: &dyn Fn(&str)) -> Result<Arc<dyn Orderer>, Failure> {
    Ok(Arc::new(synod_nats::Nats::connect(settings, say).map_err(failure)?))
}

#[cfg(not(feature = "nats"))]
fn connect(_: Value, _: &dyn Fn(&str)) -> Result<Arc<dyn Orderer>, Failure> {
    Err(Failure::usage(
        "this build cannot use NATS; in the source of Synod, run `cargo install --locked --path crates/synod --features nats`",
    ))
}
