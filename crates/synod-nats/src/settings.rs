//! How to reach NATS, and the connection. No message shows a password.

use crate::refused;
use async_nats::{Client, ConnectErrorKind, ConnectOptions, Event, ServerAddr, ServerInfo};
use serde::Deserialize;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

/// The options of `synod serve`, as `cluster.json` stores them.
#[derive(Deserialize)]
pub struct Settings {
    url: String,
    pub monitors: Vec<String>,
    /// Whether the owner accepts that a failure in NATS loses acknowledged data.
    #[serde(default)]
    pub accepts_loss: bool,
    /// Whether the owner accepts that NATS admits clients without credentials.
    #[serde(default)]
    pub is_insecure: bool,
    creds: Option<PathBuf>,
    ca: Option<PathBuf>,
    cert: Option<PathBuf>,
    key: Option<PathBuf>,
    /// The first part of the names of all streams and subjects.
    #[serde(skip)]
    pub name: String,
    #[serde(skip)]
    servers: Vec<ServerAddr>,
    /// `USER:PASSWORD`, or a token.
    #[serde(skip)]
    secret: Option<String>,
}

impl Settings {
    /// Reads the URL: `nats://[USER:PASSWORD@]HOST[:PORT][,…][/NAME]`. Each host may repeat what stands before the first.
    pub fn parse(settings: &serde_json::Value) -> io::Result<Settings> {
        let mut settings = Settings::deserialize(settings)?;
        let wrong = || refused("--log needs a URL such as nats://10.0.0.1:4222,10.0.0.2:4222, or tls://…");
        let (scheme, _) = settings
            .url
            .split_once("://")
            .filter(|(it, _)| ["nats", "tls"].contains(it))
            .ok_or_else(wrong)?;
        let mut name = "";
        for (nth, part) in settings.url.split(',').enumerate() {
            let (own, part) = part.split_once("://").unwrap_or((scheme, part));
            let (secret, part) =
                part.rsplit_once('@').map_or((None, part), |(secret, part)| (Some(secret), part));
            // With a comma in a secret, its first half would be taken for a host.
            if own != scheme || (nth > 0 && secret.is_some() && settings.secret.is_none()) {
                return Err(refused(
                    "all hosts of --log have the scheme and the secret of the first, and a secret has no comma",
                ));
            }
            let (host, path) = part.split_once('/').unwrap_or((part, ""));
            let server = format!("{scheme}://{host}").parse().ok().filter(|_| !host.is_empty());
            settings.servers.push(server.ok_or_else(wrong)?);
            settings.secret = settings.secret.or(secret.map(str::to_owned));
            name = if path.is_empty() { name } else { path };
        }
        if name.len() > 32 || !name.bytes().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == b'-')
        {
            return Err(refused("the name after the hosts of --log has up to 32 of a-z, 0-9 and `-`"));
        }
        settings.name = if name.is_empty() { "synod" } else { name }.to_owned();
        Ok(settings)
    }

    /// Whether a client needs no credentials to get the rights of this node from the server.
    pub fn is_open(&self, server: &ServerInfo) -> bool {
        // A server that asks for credentials can still admit clients without any, and one that does not ask can ignore them.
        let is_user = server.auth_required && (self.secret.is_some() || self.creds.is_some());
        !is_user && self.cert.is_none()
    }

    /// Connects to any of the servers. The client changes to another one by itself.
    pub async fn connect(&self) -> io::Result<Client> {
        let (may_report, is_denied) = (AtomicBool::new(false), AtomicBool::new(false));
        let subjects = format!("$JS.API.>, $KV.{0}.>, {0}.> and _INBOX.>", self.name);
        let mut options = ConnectOptions::new()
            .name("synod")
            // Also for the servers that the first one names.
            .require_tls(self.url.starts_with("tls"))
            .connection_timeout(Duration::from_secs(1))
            // A server that is stopped or cut off is left after three of these.
            .ping_interval(Duration::from_millis(500))
            .reconnect_delay_callback(|attempts| Duration::from_millis(50 * attempts.min(10) as u64))
            // What does not fit is fetched later.
            .subscription_capacity(128)
            .event_callback(move |event| {
                // The client tries again and again, and requests only time out.
                let said = event.to_string().to_lowercase();
                let is_refused = said.contains("authorization");
                if matches!(event, Event::Connected) {
                    may_report.store(true, Relaxed);
                } else if is_refused && may_report.swap(false, Relaxed) {
                    eprintln!(
                        "synod: NATS no longer accepts the credentials; start this node with the new ones"
                    );
                } else if said.contains("permissions violation") && !is_denied.swap(true, Relaxed) {
                    eprintln!(
                        "synod: NATS says \"{event}\"; let this user publish and subscribe to {subjects}"
                    );
                }
                async {}
            });
        options = match self.secret.as_deref().map(|secret| (secret, secret.split_once(':'))) {
            Some((_, Some((user, password)))) => options.user_and_password(user.into(), password.into()),
            Some((token, None)) => options.token(token.into()),
            None => options,
        };
        for file in [&self.creds, &self.ca, &self.cert, &self.key].into_iter().flatten() {
            std::fs::File::open(file)
                .map_err(|error| refused(format!("cannot read {}: {error}", file.display())))?;
        }
        if let Some(file) = &self.creds {
            let wrong = |error| refused(format!("{} has no credentials of NATS: {error}", file.display()));
            options = options.credentials_file(file).await.map_err(wrong)?;
        }
        if let Some(file) = &self.ca {
            options = options.add_root_certificates(file.clone()).require_tls(true);
        }
        if let Some((cert, key)) = self.cert.clone().zip(self.key.clone()) {
            options = options.add_client_certificate(cert, key).require_tls(true);
        }
        options.connect(&self.servers[..]).await.map_err(|error| {
            let hosts: Vec<String> =
                self.servers.iter().map(|it| format!("{}:{}", it.host(), it.port())).collect();
            let what = format!("cannot connect to NATS at {}: {error}", hosts.join(", "));
            match error.kind() {
                ConnectErrorKind::Authentication | ConnectErrorKind::AuthorizationViolation => {
                    refused(format!(
                        "{what}; give USER:PASSWORD@ in the URL, without percent-encoding, or --nats-creds"
                    ))
                }
                // The client reports a failed handshake as an error of the socket.
                kind if kind == ConnectErrorKind::Tls
                    || error.to_string().to_lowercase().contains("certificate") =>
                {
                    refused(format!("{what}; check --nats-ca, --nats-cert and --nats-key"))
                }
                _ => io::Error::other(what),
            }
        })
    }
}

#[test]
fn a_url_has_hosts_a_name_and_a_secret() {
    let parse = |url: &str| Settings::parse(&serde_json::json!({"url": url, "monitors": []}));
    for url in
        ["tls://u:p/@w@10.0.0.1,10.0.0.2:5/test", "tls://u:p/@w@10.0.0.1:4222,tls://u:p/@w@10.0.0.2:5/test"]
    {
        let settings = parse(url).unwrap();
        let servers: Vec<_> =
            settings.servers.iter().map(|it| (it.host(), it.port(), it.tls_required())).collect();
        assert_eq!(servers, [("10.0.0.1", 4222, true), ("10.0.0.2", 5, true)]);
        assert_eq!((&*settings.name, settings.secret.as_deref()), ("test", Some("u:p/@w")));
    }
    assert_eq!(parse("nats://10.0.0.1/").unwrap().name, "synod");
    for url in [
        "",
        "10.0.0.1",
        "http://10.0.0.1",
        "nats://",
        "nats://u:hush@10.0.0.1:x",
        "nats://10.0.0.1/A.b",
        "nats://hush,s@10.0.0.1",
        "nats://10.0.0.1,tls://10.0.0.2",
    ] {
        assert!(parse(url).is_err_and(|error| !error.to_string().contains("hush")), "{url}");
    }
}
