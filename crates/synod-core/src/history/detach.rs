//! Takes the parts of blobs out of a request.

use crate::codec::{Reader, put_bytes};
use crate::entry::{Detached, Request};
use crate::history::Recorded;
use crate::ids::Millis;
use crate::parts::PartId;

/// Erases the parts of blobs from a request, and returns them. Other payloads stay.
pub fn detach(request: &mut Request) -> Vec<(PartId, Vec<u8>)> {
    let mut from = Reader::new(&request.payloads);
    let next = || Some(Detached { salt: &from.take(17).ok()?[1..], bytes: Some(from.bytes().ok()?) });
    let payloads: Vec<Detached<'_>> = std::iter::from_fn(next).collect();
    let recorded = Recorded::read(Reader::with_payloads(&request.bytes, &payloads), Millis(0));
    let parts: Vec<_> = recorded.iter().flat_map(Recorded::parts).collect();
    if parts.is_empty() {
        return Vec::new();
    }
    let (mut detached, mut section) = (Vec::new(), Vec::new());
    for (ordinal, payload) in (0..).zip(&payloads) {
        let bytes = payload.bytes.unwrap_or_default();
        if let Some((_, id)) = parts.iter().find(|(part, _)| part.ordinal == ordinal) {
            detached.push((*id, bytes.to_vec()));
            section.push(1);
        } else {
            section.push(0);
            section.extend_from_slice(payload.salt);
            put_bytes(&mut section, bytes);
        }
    }
    request.payloads = section;
    detached
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::{Envelope, Header, compose, erase};
    use crate::ids::{Epoch, Index};

    #[test]
    fn detaching_equals_erasing_the_parts_later() {
        let mut request =
            Request::new(&Envelope { principal: "owner", agent: "heron", ..Envelope::default() });
        let commands = r#"{"commands":[{"blob.put":{"content":"whole"}},{"kv.put":{"key":"k","value":"stays"}},
            {"blob.put":{"content":""}},{"blob.part":{"upload":1,"offset":1024,"content":"second"}}]}"#;
        let txn = crate::catalogue::find("space", "txn").unwrap();
        crate::json::encode(txn, commands, &mut request, &mut |_| [7; 16]).unwrap();
        let (epoch, time, known) = (Epoch(1), Millis(1), Index(0));
        let header = Header { fold_version: 1, writer: 1, epoch, seq: 1, time, known, known_digest: [0; 32] };
        let erased = erase(&compose(&header, [&request]), |asked| [0, 3].contains(&asked.ordinal)).unwrap();

        let parts = detach(&mut request);
        assert_eq!(compose(&header, [&request]), erased);
        let found: Vec<_> = parts.iter().map(|(id, bytes)| (id.offset, &bytes[..])).collect();
        assert_eq!(found, [(0, &b"whole"[..]), (1024, b"second")]);
        for (id, bytes) in parts {
            assert!(id.matches(&bytes) && !id.matches(b"other") && !id.matches(b""));
            assert_eq!(PartId::parse(&id.to_string()), Some(id));
        }
    }
}
