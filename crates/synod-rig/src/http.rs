//! Blocking HTTP/1.1 on one connection that stays open.

use std::io::{BufRead, BufReader, Error, ErrorKind, Read, Result, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

/// How long a server may take to accept a connection.
const CONNECT: Duration = Duration::from_secs(2);

/// A connection to a server.
#[derive(Debug)]
pub struct Connection(BufReader<TcpStream>);

/// A whole response.
#[derive(Debug)]
pub struct Response {
    /// Its status.
    pub status: u16,
    /// Its body.
    pub body: Vec<u8>,
    /// Whether the server closes the connection after it.
    pub closes: bool,
}

impl Connection {
    /// Connects. A read fails after `patience`.
    pub fn open(address: SocketAddr, patience: Duration) -> Result<Connection> {
        let stream = TcpStream::connect_timeout(&address, CONNECT)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(patience))?;
        Ok(Connection(BufReader::new(stream)))
    }

    /// Sends the bytes of a request.
    pub fn send(&mut self, request: &[u8]) -> Result<()> {
        self.0.get_mut().write_all(request)
    }

    /// Reads the next response.
    pub fn receive(&mut self) -> Result<Response> {
        let status = self.line()?.get(9..12).and_then(|status| status.parse().ok());
        let (status, mut body) = (status.ok_or(ErrorKind::InvalidData)?, Vec::new());
        let (mut length, mut is_chunked, mut closes) = (0, false, false);
        while let Some((name, value)) = self.line()?.to_ascii_lowercase().split_once(':') {
            match (name, value.trim()) {
                ("content-length", value) => length = value.parse().map_err(Error::other)?,
                ("transfer-encoding", "chunked") => is_chunked = true,
                ("connection", "close") => closes = true,
                _ => {}
            }
        }
        self.append(length, &mut body)?;
        while is_chunked {
            let length = usize::from_str_radix(self.line()?.trim(), 16).map_err(Error::other)?;
            self.append(length, &mut body)?;
            self.line()?;
            is_chunked = length > 0;
        }
        Ok(Response { status, body, closes })
    }

    /// Reads the next line, with its end.
    pub fn line(&mut self) -> Result<String> {
        let mut line = String::new();
        match self.0.read_line(&mut line)? {
            0 => Err(Error::new(ErrorKind::UnexpectedEof, "the server closed the connection")),
            _ => Ok(line),
        }
    }

    fn append(&mut self, length: usize, body: &mut Vec<u8>) -> Result<()> {
        let begins = body.len();
        body.resize(begins + length, 0);
        self.0.read_exact(&mut body[begins..])
    }
}
