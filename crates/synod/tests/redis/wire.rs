//! A client of the Redis protocol that keeps the type of every reply.

// The torture tests use a part of it.
#![allow(dead_code)]

use crate::common::{about, token};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;

/// A reply: its type, its text or length, and its elements.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Resp {
    pub kind: char,
    pub text: String,
    pub items: Vec<Resp>,
}

/// `+OK`, `:1`, `$text`, `*[…]`, `%[…]`; a missing value is `$-1`, `*-1` or `_`.
impl std::fmt::Debug for Resp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.kind {
            '*' | '%' | '>' if self.text != "-1" => write!(f, "{}{:?}", self.kind, self.items),
            kind => write!(f, "{kind}{}", self.text),
        }
    }
}

pub struct Client(pub BufReader<TcpStream>);

/// The bytes of a command.
pub fn bytes(words: &[impl AsRef<[u8]>]) -> Vec<u8> {
    let word = |word: &[u8]| [format!("${}\r\n", word.len()).as_bytes(), word, b"\r\n"].concat();
    format!("*{}\r\n", words.len()).bytes().chain(words.iter().flat_map(|one| word(one.as_ref()))).collect()
}

/// The address of the Redis port of the node in a data directory, and its token.
pub fn find(data: &Path) -> Option<(String, String)> {
    let address = about(data)["redis"].as_str()?.split_once("://")?.1.to_owned();
    Some((address, token(data)?))
}

impl Client {
    pub fn connect(address: &str) -> io::Result<Client> {
        let socket = TcpStream::connect(address)?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(Duration::from_secs(30)))?;
        Ok(Client(BufReader::new(socket)))
    }

    pub fn write(&mut self, bytes: &[u8]) {
        self.0.get_mut().write_all(bytes).unwrap();
    }

    /// Sends a command whose words have no spaces.
    pub fn send(&mut self, line: &str) {
        self.write(&bytes(&line.split(' ').collect::<Vec<_>>()));
    }

    /// The next reply. Bytes that are not UTF-8 become Latin-1.
    pub fn read(&mut self) -> io::Result<Resp> {
        let mut line = String::new();
        self.0.read_line(&mut line)?;
        let (kind, text) = line
            .strip_suffix("\r\n")
            .and_then(|line| line.split_at_checked(1))
            .ok_or(io::ErrorKind::UnexpectedEof)?;
        let mut reply = Resp { kind: kind.parse().unwrap(), text: text.to_owned(), items: Vec::new() };
        match (reply.kind, text.parse::<usize>()) {
            ('$', Ok(length)) => {
                let mut bytes = vec![0; length + 2];
                self.0.read_exact(&mut bytes)?;
                bytes.truncate(length);
                reply.text = String::from_utf8(bytes)
                    .unwrap_or_else(|other| other.as_bytes().iter().map(|byte| *byte as char).collect());
            }
            ('*' | '%' | '>' | '~', Ok(count)) => {
                let count = if reply.kind == '%' { 2 * count } else { count };
                reply.items = (0..count).map(|_| self.read()).collect::<io::Result<_>>()?;
            }
            _ => {}
        }
        Ok(reply)
    }

    /// The next reply as text.
    pub fn next(&mut self) -> String {
        format!("{:?}", self.read().unwrap())
    }

    /// Sends a command and returns its reply as text.
    pub fn ask(&mut self, line: &str) -> String {
        self.send(line);
        self.next()
    }

    /// The same if the connection holds.
    pub fn try_ask(&mut self, line: &str) -> io::Result<String> {
        self.0.get_mut().write_all(&bytes(&line.split(' ').collect::<Vec<_>>()))?;
        Ok(format!("{:?}", self.read()?))
    }

    /// Asserts that the reply to each command begins like this.
    #[track_caller]
    pub fn expect(&mut self, script: &[(&str, &str)]) {
        for (line, expected) in script {
            let reply = self.ask(line);
            assert!(reply.starts_with(expected), "{line}: {reply}, expected {expected}");
        }
    }

    /// Everything until the server closes the connection.
    pub fn rest(mut self) -> String {
        let mut bytes = Vec::new();
        let ended = self.0.read_to_end(&mut bytes);
        assert!(
            ended.is_ok() || ended.unwrap_err().kind() == io::ErrorKind::ConnectionReset,
            "the connection stays open"
        );
        String::from_utf8_lossy(&bytes).into_owned()
    }
}
