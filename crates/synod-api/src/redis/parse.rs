//! Reads commands: arrays of bulk strings, or lines of words as a person types them.
//!
//! A length is checked before its bytes arrive, and no memory is reserved for it. Nothing nests.

use crate::http::connection::plain::decimal;
use bytes::{Buf, Bytes, BytesMut};

/// The words of a command; at least one.
pub type Words = Vec<Bytes>;

/// What a word costs in addition to its bytes.
const WORD_BYTES: usize = 32;
/// The longest line: a length, or a command that a person types.
const LINE_MAX: usize = 4 << 10;

/// The command that is being read.
#[derive(Default)]
pub struct Parser {
    words: Words,
    /// The words that are still to come.
    left: usize,
    /// The size of the command so far, including a word that was only announced.
    pub size: usize,
    /// The length of that word.
    announced: Option<usize>,
}

/// Takes the next line without its end; `None` if it is incomplete.
fn line(input: &mut BytesMut) -> Result<Option<BytesMut>, String> {
    let Some(end) = input.iter().take(LINE_MAX).position(|byte| *byte == b'\n') else {
        return if input.len() < LINE_MAX { Ok(None) } else { Err("too big inline request".into()) };
    };
    let mut line = input.split_to(end + 1);
    line.truncate(end - usize::from(line.ends_with(b"\r\n")));
    Ok(Some(line))
}

/// Takes a line with a kind and a length.
fn length(input: &mut BytesMut, what: &str) -> Result<Option<i64>, String> {
    // Most lengths are short.
    let digit = |byte: u8| i64::from(byte - b'0');
    let short = match input[..] {
        [_, one @ b'0'..=b'9', b'\r', b'\n', ..] => Some((4, digit(one))),
        [_, ten @ b'0'..=b'9', one @ b'0'..=b'9', b'\r', b'\n', ..] => {
            Some((5, 10 * digit(ten) + digit(one)))
        }
        _ => None,
    };
    if let Some((bytes, length)) = short {
        input.advance(bytes);
        return Ok(Some(length));
    }
    let invalid = || format!("invalid {what} length");
    let Some(end) = input.iter().take(24).position(|byte| *byte == b'\n') else {
        return if input.len() < 24 { Ok(None) } else { Err(invalid()) };
    };
    let length = match input[1..end].strip_suffix(b"\r").ok_or_else(invalid)? {
        [b'-', digits @ ..] => -(decimal(digits).ok_or_else(invalid)? as i64),
        digits => decimal(digits).ok_or_else(invalid)? as i64,
    };
    input.advance(end + 1);
    Ok(Some(length))
}

/// The elements of a reply that is an array of bulk strings, and not empty.
pub fn strings(reply: &[u8]) -> Option<Words> {
    reply.starts_with(b"*").then(|| Parser::default().next(&mut reply.into(), usize::MAX / 2).ok()?)?
}

impl Parser {
    /// Whether a part of a command has been taken.
    pub fn is_within(&self) -> bool {
        self.left > 0
    }

    /// Takes the next command if it is complete. After an error, the connection cannot continue.
    pub fn next(&mut self, input: &mut BytesMut, size_max: usize) -> Result<Option<Words>, String> {
        while self.left == 0 {
            if input.first() != Some(&b'*') {
                let Some(line) = line(input)? else { return Ok(None) };
                match inline(line.freeze())? {
                    words if words.is_empty() => continue,
                    words => return Ok(Some(words)),
                }
            }
            let Some(count) = length(input, "multibulk")? else { return Ok(None) };
            self.left = Some(count.max(0) as usize)
                .filter(|count| *count <= size_max / WORD_BYTES)
                .ok_or("invalid multibulk length")?;
            (self.words, self.size) = (Vec::with_capacity(self.left.min(16)), 0);
        }
        while self.left > 0 {
            let len = match (self.announced, input.first()) {
                (Some(len), _) => len,
                (None, None) => return Ok(None),
                (None, Some(b'$')) => {
                    let Some(len) = length(input, "bulk")? else { return Ok(None) };
                    let fits = |len: &usize| *len <= size_max && self.size + WORD_BYTES + len <= size_max;
                    let len = usize::try_from(len).ok().filter(fits).ok_or("invalid bulk length")?;
                    self.size += WORD_BYTES + len;
                    *self.announced.insert(len)
                }
                (None, Some(other)) => return Err(format!("expected '$', got '{}'", other.escape_ascii())),
            };
            if input.len() < len + 2 {
                return Ok(None);
            }
            self.words.push(input.split_to(len).freeze());
            if input.get_u16().to_be_bytes() != *b"\r\n" {
                return Err("a bulk string is longer than its length".into());
            }
            (self.left, self.announced) = (self.left - 1, None);
        }
        Ok(Some(std::mem::take(&mut self.words)))
    }
}

/// The words of a line. Quotation marks keep spaces in a word.
fn inline(line: Bytes) -> Result<Words, String> {
    // A web page can make a browser send HTTP here, with commands in its body.
    if line.ends_with(b" HTTP/1.1") || line.ends_with(b" HTTP/1.0") || line.ends_with(b" HTTP/2.0") {
        return Err("this is the Redis port; send HTTP to the address of `synod serve --http`".into());
    } else if line.first().is_some_and(u8::is_ascii_control) && !line[0].is_ascii_whitespace() {
        return Err("this is not the Redis protocol; if it is TLS, start the node with a certificate".into());
    }
    let (mut words, mut rest) = (Vec::new(), line.trim_ascii());
    while let Some(first) = rest.first() {
        let (start, end) = match first {
            b'"' | b'\'' => (
                1,
                1 + rest[1..].iter().position(|byte| byte == first).ok_or("unbalanced quotes in request")?,
            ),
            _ => (0, rest.iter().position(u8::is_ascii_whitespace).unwrap_or(rest.len())),
        };
        words.push(line.slice_ref(&rest[start..end]));
        rest = rest[end + start..].trim_ascii();
    }
    Ok(words)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// All commands in these bytes, which arrive in pieces of a length.
    fn all(bytes: &[u8], piece: usize) -> Result<Vec<Words>, String> {
        let (mut parser, mut input, mut all) = (Parser::default(), BytesMut::new(), Vec::new());
        for piece in bytes.chunks(piece) {
            input.extend_from_slice(piece);
            while let Some(words) = parser.next(&mut input, 1 << 10)? {
                all.push(words);
            }
        }
        Ok(all)
    }

    #[test]
    fn commands_are_read_in_any_pieces() {
        let bytes = b"*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n*0\r\n\r\nSET k \"a b\" ''\n*1\r\n$0\r\n\r\n";
        for piece in 1..=bytes.len() {
            assert_eq!(all(bytes, piece).unwrap(), [&["GET", "a\r\nb"][..], &["SET", "k", "a b", ""], &[""]]);
        }
    }

    #[test]
    fn fuzzed_commands_are_the_same_in_any_pieces_and_when_written_again() {
        let seeds: [&[u8]; 3] = [
            b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$12\r\nhello\r\nworld\r\n*1\r\n$4\r\nPING\r\n",
            b"AUTH wren 'a token'\r\n\r\nGET \"k\"\n",
            b"*0\r\n*-1\r\n*2\r\n$004\r\nECHO\r\n$0\r\n\r\nGET / HTTP/1.1\r\n",
        ];
        synod_rig::fuzz::run(&seeds, |bytes, piece| {
            let whole = all(bytes, usize::MAX);
            assert_eq!(all(bytes, piece), whole);
            for words in whole.into_iter().flatten() {
                let mut written = format!("*{}\r\n", words.len()).into_bytes();
                for word in &words {
                    written.extend([format!("${}\r\n", word.len()).as_bytes(), word, b"\r\n"].concat());
                }
                assert_eq!(strings(&written[..written.len().saturating_sub(piece)]), None);
                assert_eq!(strings(&written), Some(words));
            }
        });
    }

    proptest! {
        #[test]
        fn noise_gives_the_same_in_any_pieces(bytes in "([*$]-?[0-9]{0,2}\r\n|[a\"' \r\n]{1,3}){0,12}", piece in 1usize..9) {
            prop_assert_eq!(all(bytes.as_bytes(), piece), all(bytes.as_bytes(), 1_000));
        }
    }
}
