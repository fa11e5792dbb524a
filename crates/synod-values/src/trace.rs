//! The context of a trace, as W3C defines its headers.

/// The names of the headers. In capitals, they are those of the environment variables.
pub const HEADERS: [&str; 3] = ["traceparent", "tracestate", "baggage"];
/// The most bytes of `tracestate` that are kept.
pub const STATE_MAX: usize = 512;
/// The most bytes of `baggage` that are kept.
pub const BAGGAGE_MAX: usize = 2_048;

/// The whole entries at the beginning of a header that fit into `max` bytes. An invalid header is ignored, as the standards require.
pub fn entries(header: &str, max: usize) -> Option<&str> {
    let header =
        Some(header.trim()).filter(|it| it.bytes().all(|byte| matches!(byte, b'\t' | b' '..=b'~')))?;
    let kept = if header.len() <= max { header } else { header[..=max].rsplit_once(',')?.0.trim_end() };
    Some(kept).filter(|kept| !kept.is_empty())
}

/// The headers that put a request into a trace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace(Vec<(&'static str, String)>);

impl Trace {
    /// Reads each header by its name.
    pub fn read<T: AsRef<str>>(header: impl Fn(&str) -> Option<T>) -> Trace {
        let read = |(name, max)| Some((name, entries(header(name)?.as_ref(), max)?.to_owned()));
        Trace(HEADERS.into_iter().zip([STATE_MAX, STATE_MAX, BAGGAGE_MAX]).filter_map(read).collect())
    }

    /// The trace of a task, from the object that a claim returns.
    pub fn of_task(grant: &serde_json::Value) -> Trace {
        Trace::read(|name| grant[if name == HEADERS[0] { "trace" } else { name }].as_str())
    }

    /// Names and values, all of which are valid in HTTP.
    pub fn headers(&self) -> &[(&'static str, String)] {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_entries_are_kept() {
        let kept = [2, 3, 6, 7].map(|max| entries("a=1,b=2", max));
        assert_eq!(kept, [None, Some("a=1"), Some("a=1"), Some("a=1,b=2")]);
        assert_eq!([entries("a=\n1", 9), entries("a=ä", 2), entries(" ", 9)], [None; 3]);
    }
}
