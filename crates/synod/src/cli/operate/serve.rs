//! `synod serve`: runs a node in the foreground.
//!
//! The first line of output names the data directory. The second follows when the log is read and the port is open, and names the address.
//! SIGINT or SIGTERM stops new connections, finishes open requests and closes the logs; a second one exits at once.
//! SIGHUP makes a node with TLS check its certificate files at once.

use crate::cli::common::args::{Typed, flag, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::process::stop_signal;
use crate::cli::common::start::PORT;
use crate::cli::show::paint::Paint;
use crate::cli::show::{note, say};
use clap::{ArgAction, ArgMatches, Command};
use std::io::IsTerminal;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant};
use synod_api::{http, webhooks};
use synod_node::cluster::Identity;
use synod_node::node::{Config, Node, StartError, memory_allowed};
use synod_node::task::spawn;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

/// The default port for the Redis protocol, next to that of Redis itself.
const REDIS_PORT: u16 = 6380;
/// Most threads for HTTP; more would only wait for the same log.
const THREADS_MAX: usize = 4;
/// Below this memory limit the allocator returns unused memory.
const SCARCE: u64 = 1 << 30;

/// Defines the command.
pub fn command() -> Command {
    Command::new("serve")
        .about("Start a node in the foreground")
        .arg(option("http", "ADDR", "Listen address; `:0` picks a free port; default: 127.0.0.1:7171"))
        .arg(option("redis", "ADDR", "Also speak the Redis protocol at this address, such as 127.0.0.1:6380, for the space of --space; default: off"))
        .arg(option("memory", "SIZE", "Memory limit, such as 256MiB; default: what the container, the process limits and the machine allow").value_parser(size))
        .arg(flag("detached", "Run in a separate session, so that signals from the terminal do not reach the node"))
        .next_help_heading("Other machines and browsers")
        .arg(option("tls-cert", "FILE", "PEM file with the certificate and its chain; enables TLS; reloaded when the file changes").requires("tls-key"))
        .arg(option("tls-key", "FILE", "PEM file with the private key of the certificate").requires("tls-cert"))
        .arg(flag("insecure-http", "Allow other machines to connect without TLS; tokens then cross the network unencrypted"))
        .arg(option("host", "NAME", "Additional host name to accept, besides `localhost` and IP addresses; repeatable").action(ArgAction::Append))
        .arg(option("allow-origin", "URL", "Allow web pages of this origin to call the node, such as https://app.example; they still need a token; repeatable").action(ArgAction::Append))
        .arg(flag("push-to-private", "Allow webhook endpoints on this machine and in private networks; every agent that may set an endpoint can then reach them"))
        .next_help_heading("Many cores")
        .arg(flag("io-threads", "Serve all connections on threads of their own, instead of next to the log; may be faster with many cores"))
        .arg(option("threads", "N", "Threads that run spaces; more than one helps if several spaces are busy; default: 1").value_parser(clap::value_parser!(u16).range(1..=64)))
        .next_help_heading("Clusters and councils")
        .args(super::cluster::serve_args())
        .arg(flag("keeper", "After `synod cluster join --no-start`: only store blobs, and never vote; the cluster remembers this role"))
        .arg(option("repair-after", "SPAN", "In a cluster: how long a machine may be silent before its blobs are copied to other machines; default: 5m"))
        .arg(flag("parts-in-log", "For `synod bench`: a cluster leaves artefacts in its log").hide(true))
        .arg(option("council", "ADDR", "In a council: the listen address for members and agents; default: the address on this node's card"))
        .next_help_heading("Clusters with NATS")
        .args(super::nats::args())
        .next_help_heading(None::<&str>)
        .after_help("The data directory is created if it does not exist. Its file `token` (mode 0600) holds the owner's credential.\nWith --space, a new data directory starts with that space instead of `default`.")
}

/// Defines `synod proxy`: the same server, in front of a council.
pub fn proxy_command() -> Command {
    let shared = ["http", "host", "allow-origin", "tls-cert", "tls-key", "insecure-http", "detached"];
    Command::new("proxy")
        .about("Serve a council's space on this machine: sign requests, compare answers")
        .args(command().get_arguments().filter(|arg| shared.contains(&arg.get_id().as_str())).cloned())
        .after_help("Run `synod council init` and `synod council join` first. All clients then use the proxy like a node.")
}

/// Runs the node, or only the proxy of a council.
pub fn run(matches: &ArgMatches, is_proxy: bool) -> Result<Exit, Failure> {
    if matches.get_flag("detached") {
        // Fails only for a process group leader, which is separate already.
        let _ = rustix::process::setsid();
    }
    let memory = matches.number("memory");
    let data = matches.word("data").map_or_else(synod_client::data_dir, PathBuf::from);
    let is_member = ["log", "peers"].iter().any(|name| matches.word(name).is_some())
        || matches!(synod_node::cluster::Identity::read(&data), Ok(Some(_)));
    tune_allocator(memory, is_member);
    if data.join(crate::cli::common::start::BORROWED).exists() {
        return Err(Failure::usage(
            "this data directory belongs to a turn of `synod keep`; ask a person to start the node",
        ));
    }
    if data.join(synod_node::node::copy::MANIFEST).exists() && !data.join("spaces").exists() {
        let data = data.display();
        return Err(Failure::usage(format!(
            "{data} is a backup; make a data directory of it with: synod restore {data} --data NEW-DIRECTORY"
        )));
    }
    let addr = address(matches.text("http"), PORT)?;
    let redis = matches.word("redis").map(|word| address(word, REDIS_PORT)).transpose()?;
    if matches.is("keeper")
        && ["log", "peers"].iter().all(|name| matches.word(name).is_none())
        && Identity::read(&data)?.is_none()
    {
        return Err(Failure::usage(
            "a keeper belongs to a cluster; run `synod cluster invite` on a member, then the command that it prints here, with --keeper",
        ));
    }
    let repair_after = matches.span("repair-after")?.map(Duration::from_millis);
    say(&format!("synod {}: data in {}", crate::cli::VERSION, data.display()));
    if cfg!(debug_assertions) {
        note(synod_bench::UNOPTIMISED);
    }
    let since = Instant::now();
    let mut config = Config::new(&data);
    if let Some(space) = matches.word("space") {
        config.space = space.to_owned();
    }
    config.memory = memory;
    config.parts_in_log = matches.is("parts-in-log");
    config.keeper = matches.is("keeper");
    config.repair_after = repair_after.unwrap_or(config.repair_after);
    config.push_to_private = matches.is("push-to-private");
    config.threads = matches.try_get_one::<u16>("threads").ok().flatten().copied().unwrap_or(1).into();
    let tls = matches.word("tls-cert").zip(matches.word("tls-key"));
    let tls = tls.map(|(certificate, key)| http::Tls::new(certificate, key));
    let mut options = http::Options {
        addr,
        redis: redis.map(|addr| (addr, config.space.clone())),
        hosts: matches.words("host"),
        origins: matches.words("allow-origin"),
        tls: tls.clone(),
        insecure_http: matches.get_flag("insecure-http"),
        ..http::Options::default()
    };
    options.io_threads |= matches.is("io-threads");
    // Check before anything is written.
    options.check().map_err(|error| Failure::usage(error.to_string()))?;
    let threads = std::thread::available_parallelism().map_or(2, |n| n.get()).clamp(2, THREADS_MAX);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(threads).enable_all().build();
    let runtime = runtime.map_err(|error| Failure::fault(format!("cannot start threads: {error}")))?;
    if !is_proxy {
        super::cluster::attach(&mut config, matches)?;
        super::nats::attach(&mut config, matches)?;
    }
    let _member = super::council::attach(&mut config, &runtime, matches, is_proxy)?;
    let node = Arc::new(Node::open(Config { opens_late: true, ..config }).map_err(start_error)?);
    for restart in node.restarts().iter().filter(|restart| restart.requests > 0 || restart.checkpoint > 0) {
        say(&format!("  {restart}"));
    }
    let failed = node.not_served();
    failed.iter().for_each(|(_, why)| say(&format!("  not served: {why}")));
    let (has_ended, opening) = (Arc::new(AtomicBool::new(false)), node.clone());
    let ended = has_ended.clone();
    let rest = std::thread::spawn(move || {
        opening.open_rest(|| !ended.load(Relaxed));
        let later =
            opening.not_served().into_iter().filter(|(name, _)| failed.iter().all(|it| it.0 != *name));
        later.for_each(|(_, why)| say(&format!("  not served: {why}")));
    });
    let paint = Paint::stdout();
    let scheme = if tls.is_some() { "https" } else { "http" };
    let mut listens = addr;
    let bound = |addr: SocketAddr| {
        listens = addr;
        let ready = paint.green("ready");
        say(&format!(
            "{ready} at {scheme}://{addr} after {} ms (process {}); press Ctrl-C to stop",
            since.elapsed().as_millis(),
            std::process::id()
        ));
        if let Some(url) = node.redis_url() {
            say(&format!("Redis protocol at {url}; the password is in {}", data.join("token").display()));
        }
        // The link has the owner's rights, so it must not end up in a log that others read.
        let link = || http::Sessions::of(node.data()).link(node.token(), "", http::LINK_MS).ok();
        if let Some(path) = std::io::stdout().is_terminal().then(link).flatten() {
            say(&format!("console: {scheme}://{}{path}", http::reachable(addr)));
        }
    };
    let (renews, renewed) = watch::channel(false);
    let served = runtime.block_on(async {
        let told = stop_signal()?;
        if let Some(tls) = tls {
            spawn(reload_on_hangup(tls)?);
        }
        let (stop, stopping) = watch::channel(false);
        let webhooks = webhooks::run(node.clone(), webhooks::Options::default(), stopping.clone());
        let webhooks = spawn(webhooks);
        let (stopper, about) = (stop.clone(), node.clone());
        let renewal = async move { about.renewed().await };
        let stops = spawn(async move {
            let mut told = std::pin::pin!(told);
            let renewal = tokio::select! {
                () = &mut told => None,
                why = renewal => Some(why),
            };
            if let Some(why) = renewal {
                say(why);
                renews.send_replace(true);
                stopper.send_replace(true);
                // It may still be told to stop.
                told.await;
                renews.send_replace(false);
            }
            say("stopping: no new connections; finishing open requests");
            stopper.send_replace(true);
        });
        let mut closing = stopping;
        let shutdown = async move { drop(closing.wait_for(|stop| *stop).await) };
        let served = http::serve(node.clone(), options, bound, shutdown).await;
        // Also if the port could not be opened.
        stop.send_replace(true);
        let _ = webhooks.await;
        stops.abort();
        let _ = stops.await;
        served
    });
    runtime.shutdown_background();
    has_ended.store(true, Relaxed);
    let _ = rest.join();
    if served.is_ok() && *renewed.borrow() {
        node.stop_for_restart();
        return Err(start_again(listens));
    }
    node.stop();
    match served {
        Ok(()) => {
            say("stopped");
            Ok(Exit::Done)
        }
        Err(error) if error.kind() == std::io::ErrorKind::InvalidInput => {
            Err(Failure::usage(error.to_string()))
        }
        Err(error) => Err(Failure::fault(error.to_string())),
    }
}

/// Restarts this program with settings for the allocator of glibc, which reads them only at the start.
fn tune_allocator(asked: Option<u64>, is_member: bool) {
    let settings: &[(&str, &str)] = match memory_allowed(asked) < SCARCE {
        // An arena for each thread, and large blocks that are kept, take half as much memory again.
        true => &[("MALLOC_ARENA_MAX", "1"), ("MALLOC_MMAP_THRESHOLD_", "262144")],
        // A journal holds up to 64 MiB while a member is away. Each arena would keep that much, one after the other.
        // The larger `tcache_count` below gains a member about 4 %, and lets each of its many threads hoard blocks.
        false if is_member => &[(
            "GLIBC_TUNABLES",
            "glibc.malloc.arena_max=4:glibc.malloc.mmap_threshold=262144:glibc.malloc.trim_threshold=4194304",
        )],
        // All requests of an entry are freed together; by default, only 7 blocks of a size are kept for the next ones.
        false => &[("GLIBC_TUNABLES", "glibc.malloc.tcache_count=512")],
    };
    // glibc removes its own variables from a program with capabilities, which would then restart forever.
    const TUNED: &str = "SYNOD_ALLOCATOR_TUNED";
    if !cfg!(target_env = "gnu") || [TUNED, settings[0].0].iter().any(|name| std::env::var_os(name).is_some())
    {
        return;
    }
    // If it fails, the program continues with the default settings.
    let _ = replace_process(
        process::Command::new(synod_host::program().unwrap_or_else(|_| "synod".into()))
            .args(std::env::args_os().skip(1))
            .envs(settings.iter().copied())
            .env(TUNED, "1"),
    );
}

/// Replaces this process by a new one at the same address. Returns only if that fails.
fn start_again(addr: SocketAddr) -> Failure {
    let mut again = process::Command::new(synod_host::program().unwrap_or_else(|_| "synod".into()));
    let mut words = std::env::args_os().skip(1);
    while let Some(word) = words.next() {
        if word == "--http" {
            words.next();
        } else if !word.to_string_lossy().starts_with("--http=") {
            again.arg(word);
        }
    }
    let error = replace_process(again.arg(format!("--http={addr}")));
    Failure::fault(format!("could not start again: {error}; start the node with: synod serve"))
}

fn replace_process(again: &mut process::Command) -> std::io::Error {
    if let Some(name) = std::env::args_os().next() {
        again.arg0(name);
    }
    again.exec()
}

/// `256MiB`, `256M`, `1GiB`, or bytes.
fn size(word: &str) -> Result<u64, String> {
    let digits = word.len() - word.trim_start_matches(|c: char| c.is_ascii_digit()).len();
    let (number, unit) = word.split_at(digits);
    let shift = match unit.trim().to_ascii_lowercase().trim_end_matches('b').trim_end_matches('i') {
        "" => 0,
        "k" => 10,
        "m" => 20,
        "g" => 30,
        _ => 64,
    };
    let bytes = number.parse::<u64>().ok().and_then(|n| n.checked_mul(1u64.checked_shl(shift)?));
    bytes.filter(|bytes| *bytes >= 1 << 20).ok_or_else(|| "give a size such as 256MiB or 1GiB".to_owned())
}

/// Checks the certificate files on SIGHUP. Without a certificate, SIGHUP ends the node as usual.
fn reload_on_hangup(tls: http::Tls) -> std::io::Result<impl Future<Output = ()>> {
    let mut hangup = signal(SignalKind::hangup())?;
    Ok(async move {
        while hangup.recv().await.is_some() {
            tls.look.notify_one();
        }
    })
}

fn start_error(error: StartError) -> Failure {
    let exit = match &error {
        StartError::Name(_) | StartError::Token(_) => Exit::Usage,
        StartError::Log { .. } | StartError::Fold { .. } => Exit::Wrong,
        _ => Exit::Fault,
    };
    Failure::new(exit, error.to_string())
}

/// `HOST:PORT`, `:PORT`, `PORT` or `HOST`; empty is the default.
fn address(word: &str, default: u16) -> Result<SocketAddr, Failure> {
    let loopback = IpAddr::V4(Ipv4Addr::LOCALHOST);
    if word.is_empty() {
        return Ok(SocketAddr::new(loopback, default));
    }
    if let Ok(port) = word.strip_prefix(':').unwrap_or(word).parse::<u16>() {
        return Ok(SocketAddr::new(loopback, port));
    }
    if let Ok(host) = word.parse::<IpAddr>() {
        return Ok(SocketAddr::new(host, default));
    }
    let found = word.to_socket_addrs().ok().and_then(|mut found| found.next());
    found.ok_or_else(|| {
        Failure::usage(format!("invalid listen address `{word}`; give one such as 127.0.0.1:7171 or :0"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_units() {
        for (word, bytes) in
            [("256MiB", 256 << 20), ("256m", 256 << 20), ("2 GB", 2 << 30), ("1048576", 1 << 20)]
        {
            assert_eq!(size(word), Ok(bytes), "{word}");
        }
        for word in ["", "MiB", "256 apples", "-1", "4k", "99999999999G"] {
            assert!(size(word).is_err(), "{word}");
        }
    }

    #[test]
    fn parts_of_an_address_may_be_left_out() {
        for (word, addr) in [
            ("", "127.0.0.1:7171"),
            (":0", "127.0.0.1:0"),
            ("8080", "127.0.0.1:8080"),
            ("0.0.0.0", "0.0.0.0:7171"),
            ("[::1]:9", "[::1]:9"),
            ("127.0.0.1:1", "127.0.0.1:1"),
        ] {
            assert_eq!(address(word, PORT).unwrap().to_string(), addr, "{word}");
        }
        assert!(address("nonsense", PORT).is_err());
    }
}
