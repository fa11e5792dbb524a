//! Finds the address of the node and the token for it.
//!
//! ```text
//!   $SYNOD_URL + $SYNOD_TOKEN                     given explicitly: never looked up again
//!   $SYNOD_DATA, else the state directory         DIR/node.json (address, certificate), DIR/token (mode 0600)
//! ```
//!
//! The token of a directory is sent only to the node that the directory names.
//! An address without a token is refused unless it belongs to that node.
//!
//! The directory is read again after every lost connection, because a restarted node may have another port.

use crate::error::Fault;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How to reach a node, and how long to retry.
#[derive(Clone, Debug)]
pub struct Options {
    /// The address, `http://HOST:PORT` or `https://HOST:PORT`, or several separated by commas, which are tried in turn. `None`: the node of the data directory.
    pub url: Option<String>,
    /// A PEM file with the authority that signed the node's certificate, or with that certificate itself.
    ///
    /// `None`: the system's trusted authorities. Not used for the node of a data directory, which contains the certificate's fingerprint.
    pub ca: Option<PathBuf>,
    /// The bearer token. `None`: the owner's token in the data directory, which is sent only to the node of that directory.
    ///
    /// Only [`Options::from_env`] reads `SYNOD_TOKEN`. Begin with it in a program that an agent may start.
    pub token: Option<String>,
    /// The node's data directory. `None`: see [`data_dir`].
    pub data: Option<PathBuf>,
    /// How long to retry after lost connections and overload, from the first failure of a call. Default: 30 s.
    pub patience: Duration,
    /// How long one HTTP exchange may take, in addition to the time that the call asks the node to wait. Default: 15 s.
    pub timeout: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            url: None,
            ca: None,
            token: None,
            data: None,
            patience: Duration::from_secs(30),
            timeout: Duration::from_secs(15),
        }
    }
}

impl Options {
    /// The defaults, with the values of `SYNOD_URL`, `SYNOD_CA`, `SYNOD_TOKEN` and `SYNOD_DATA` where they are set.
    pub fn from_env() -> Self {
        let word = |name| std::env::var(name).ok().filter(|word| !word.is_empty());
        Options {
            url: word("SYNOD_URL"),
            ca: word("SYNOD_CA").map(PathBuf::from),
            token: word("SYNOD_TOKEN"),
            data: word("SYNOD_DATA").map(PathBuf::from),
            ..Options::default()
        }
    }

    /// The data directory of these options.
    pub fn data_dir(&self) -> PathBuf {
        self.data.clone().unwrap_or_else(data_dir)
    }

    /// Looks up the address and the token. Of several addresses, this is the first.
    pub fn target(&self) -> Result<Target, Fault> {
        self.target_at(0)
    }

    /// The given addresses.
    pub(crate) fn several(&self) -> Vec<&str> {
        let urls = self.url.iter().flat_map(|url| url.split(','));
        urls.map(str::trim).filter(|url| !url.is_empty()).collect()
    }

    /// The same for the address whose turn it is.
    pub(crate) fn target_at(&self, turn: usize) -> Result<Target, Fault> {
        let dir = self.data_dir();
        let several = self.several();
        let url = several.get(turn % several.len().max(1)).copied().or(self.url.as_deref());
        let (base, pid, certificate) = match (url, &self.token) {
            (Some(url), Some(_)) => (url.to_owned(), None, None),
            (Some(url), None) => own(url, &dir)?,
            (None, _) => address(&dir)?,
        };
        let token = match &self.token {
            Some(token) => token.clone(),
            None => token(&dir)?,
        };
        let base = base.trim_end_matches('/').to_owned();
        if !base.starts_with("http://") && !base.starts_with("https://") {
            return Err(Fault::Setup(format!(
                "`{base}` is not a valid address; use one like http://127.0.0.1:7171, or https:// and a name"
            )));
        }
        let token = token.trim().to_owned();
        if token.is_empty() || token.bytes().any(|byte| !byte.is_ascii_graphic()) {
            return Err(Fault::Setup(
                "the bearer token is empty or has invalid characters; set SYNOD_TOKEN to the token that you were given".into(),
            ));
        }
        Ok(Target { base, token, pid, certificate })
    }
}

/// The address of a node and the token for it.
#[derive(Clone, PartialEq, Eq)]
pub struct Target {
    /// The address, `http://HOST:PORT` or `https://HOST:PORT`, without a slash at the end.
    pub base: String,
    /// The bearer token.
    pub token: String,
    /// The process id of the node, if the data directory names it.
    pub pid: Option<u32>,
    /// The fingerprint of the node's certificate, if the data directory names it: see [`certificate::fingerprint`](crate::certificate::fingerprint).
    pub certificate: Option<String>,
}

impl std::fmt::Debug for Target {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Target").field("base", &self.base).field("pid", &self.pid).finish_non_exhaustive()
    }
}

/// The default data directory: `$SYNOD_DATA`, else `$XDG_STATE_HOME/synod`, else `~/.local/state/synod`.
pub fn data_dir() -> PathBuf {
    let dir = |name| std::env::var_os(name).filter(|dir| !dir.is_empty()).map(PathBuf::from);
    dir("SYNOD_DATA")
        .or_else(|| dir("XDG_STATE_HOME").filter(|dir| dir.is_absolute()).map(|dir| dir.join("synod")))
        .or_else(|| dir("HOME").map(|home| home.join(".local/state/synod")))
        .unwrap_or_else(|| PathBuf::from("synod-data"))
}

/// The node that a directory names: address, process id, certificate fingerprint.
type Named = (String, Option<u32>, Option<String>);

/// The node of this directory if `url` is its address. Only then may the directory's token be sent there.
fn own(url: &str, dir: &Path) -> Result<Named, Fault> {
    let whose = match address(dir) {
        // Uses the address of the directory: `localhost` may resolve to something else.
        Ok(named) if endpoint(url).is_some_and(|asked| endpoint(&named.0) == Some(asked)) => {
            return Ok(named);
        }
        Ok((base, ..)) => format!("the token in {} belongs to the node at {base}", dir.display()),
        Err(_) => format!("{} names no running node", dir.display()),
    };
    Err(Fault::NoToken(format!(
        "no token for {url}: {whose}; set SYNOD_TOKEN to a token of the node at {url}"
    )))
}

/// Scheme, host and port of an address without a path. `localhost` counts as 127.0.0.1.
fn endpoint(url: &str) -> Option<(String, String, u16)> {
    let uri: hyper::Uri = url.trim_end_matches('/').parse().ok()?;
    let (scheme, host) = (uri.scheme_str()?.to_owned(), uri.host()?.to_ascii_lowercase());
    let port = uri.port_u16().unwrap_or(if scheme == "https" { 443 } else { 80 });
    let host = if host == "localhost" { "127.0.0.1".to_owned() } else { host };
    (matches!(uri.path(), "" | "/") && uri.query().is_none()).then_some((scheme, host, port))
}

fn address(dir: &Path) -> Result<Named, Fault> {
    let path = dir.join("node.json");
    let text = match std::fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            return Err(Fault::NoNode(format!("{} does not exist", path.display())));
        }
        Err(error) => return Err(Fault::Setup(format!("cannot read {}: {error}", path.display()))),
    };
    let about: Value = serde_json::from_str(&text).unwrap_or_default();
    let Some(base) = about["http"].as_str() else {
        return Err(Fault::Setup(format!(
            "{} contains no address; restart the node with: synod serve",
            path.display()
        )));
    };
    let certificate = about["certificate"].as_str().map(str::to_owned);
    Ok((base.to_owned(), about["pid"].as_u64().and_then(|pid| pid.try_into().ok()), certificate))
}

fn token(dir: &Path) -> Result<String, Fault> {
    let path = dir.join("token");
    std::fs::read_to_string(&path).map_err(|error| {
        Fault::Setup(format!("cannot read the token in {}: {error}; set SYNOD_TOKEN", path.display()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dir(name: &str) -> PathBuf {
        let dir = std::env::temp_dir().join(format!("synod-find-{}-{name}", std::process::id()));
        let _ = std::fs::remove_dir_all(&dir);
        std::fs::create_dir_all(&dir).unwrap();
        dir
    }

    #[test]
    fn an_empty_directory_has_no_node() {
        let options = Options { data: Some(dir("empty")), ..Options::default() };
        assert!(matches!(options.target(), Err(Fault::NoNode(_))));
    }

    #[test]
    fn address_and_token_are_read_from_the_directory() {
        let dir = dir("whole");
        std::fs::write(dir.join("node.json"), r#"{"http":"http://127.0.0.1:7171","pid":12}"#).unwrap();
        let options = Options { data: Some(dir.clone()), ..Options::default() };
        assert!(options.target().unwrap_err().to_string().contains("token"));
        std::fs::write(dir.join("token"), "abc\n").unwrap();
        let target = options.target().unwrap();
        assert_eq!(
            target,
            Target {
                base: "http://127.0.0.1:7171".into(),
                token: "abc".into(),
                pid: Some(12),
                certificate: None
            }
        );
        std::fs::write(dir.join("token"), "a\u{7}b").unwrap();
        assert!(matches!(options.target(), Err(Fault::Setup(_))));
        std::fs::write(dir.join("node.json"), "{").unwrap();
        assert!(matches!(options.target(), Err(Fault::Setup(_))));
    }

    #[test]
    fn a_directorys_token_is_sent_only_to_its_node() {
        let dir = dir("own");
        std::fs::write(dir.join("token"), "abc\n").unwrap();
        let to = |url: &str, token: Option<&str>| {
            let (url, token) = (Some(url.to_owned()), token.map(str::to_owned));
            Options { data: Some(dir.clone()), url, token, ..Options::default() }.target()
        };
        let why = to("http://127.0.0.1:7171", None).unwrap_err().to_string();
        assert!(why.contains("names no running node") && why.contains("SYNOD_TOKEN"), "{why}");
        std::fs::write(dir.join("node.json"), r#"{"http":"http://127.0.0.1:7171"}"#).unwrap();
        for own in ["http://127.0.0.1:7171", "http://127.0.0.1:7171/", "http://localhost:7171"] {
            let target = to(own, None).unwrap();
            assert_eq!((&*target.base, &*target.token), ("http://127.0.0.1:7171", "abc"), "{own}");
        }
        for other in [
            "http://127.0.0.1:7172",
            "https://127.0.0.1:7171",
            "http://127.0.0.2:7171",
            "http://127.0.0.1:7171@127.0.0.2",
            "http://127.0.0.1:7171.example.org",
            "http://127.0.0.1:7171/elsewhere",
        ] {
            let why = to(other, None).unwrap_err().to_string();
            assert!(why.contains(other) && why.contains("SYNOD_TOKEN"), "{why}");
            assert_eq!(to(other, Some("own")).unwrap().token, "own");
        }
    }

    #[test]
    fn a_given_token_is_never_replaced_by_the_owners() {
        let dir = dir("given");
        std::fs::write(dir.join("node.json"), r#"{"http":"http://127.0.0.1:7171"}"#).unwrap();
        std::fs::write(dir.join("token"), "owner").unwrap();
        let with = |token: &str| {
            Options { data: Some(dir.clone()), token: Some(token.into()), ..Options::default() }.target()
        };
        assert_eq!(with("agent").unwrap().token, "agent");
        for broken in ["", "a b"] {
            let why = with(broken).unwrap_err().to_string();
            assert!(why.contains("SYNOD_TOKEN") && !why.contains("data"), "{why}");
        }
    }

    #[test]
    fn several_addresses_are_used_in_turn() {
        let url = Some("http://127.0.0.1:7171, http://127.0.0.2:7171,".into());
        let options = Options { url, token: Some("t".into()), ..Options::default() };
        let bases: Vec<String> = (0..3).map(|turn| options.target_at(turn).unwrap().base).collect();
        assert_eq!(bases, ["http://127.0.0.1:7171", "http://127.0.0.2:7171", "http://127.0.0.1:7171"]);
        assert_eq!(options.target().unwrap().base, bases[0]);
    }

    #[test]
    fn a_token_is_never_printed() {
        let target = Target { base: "http://x".into(), token: "secret".into(), pid: None, certificate: None };
        assert!(!format!("{target:?}").contains("secret"));
    }
}
