//! The options of a run, and its table of results with units and targets.

use std::io::{IsTerminal, Write, stderr};
use std::path::PathBuf;

use serde_json::{Value, json};

/// A run: its options and results.
#[derive(Debug, Default)]
pub struct Bench {
    /// The folder for temporary files, removed at the end.
    pub dir: PathBuf,
    /// Do a tenth of the work.
    pub quick: bool,
    /// Print one JSON object instead of a table.
    pub json: bool,
    pub section: String,
    pub rows: Vec<Value>,
    /// Whether the terminal shows a progress line.
    pub drawn: bool,
    /// Median time of a small durable write to the bare disk, in seconds.
    pub bare_p50: f64,
}

impl Bench {
    /// The path of a file or folder for a part. It is not created.
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// `count`, or a tenth of it with `--quick`. A debug build does a tenth again, because its figures mean nothing.
    pub fn scale(&self, count: u64) -> u64 {
        let divisor = if self.quick { 10 } else { 1 } * if cfg!(debug_assertions) { 10 } else { 1 };
        (count / divisor).max(1)
    }

    /// Shows the current step on standard error.
    pub fn progress(&mut self, what: &str) {
        self.drawn = stderr().is_terminal();
        let line = if self.drawn { format!("\r\x1b[K  … {what}") } else { format!("… {what}\n") };
        let _ = stderr().write_all(line.as_bytes());
    }

    fn clear_progress(&mut self) {
        if std::mem::take(&mut self.drawn) {
            let _ = stderr().write_all(b"\r\x1b[K");
        }
    }

    /// Starts a section of the table.
    pub fn section(&mut self, name: &str) {
        self.clear_progress();
        name.clone_into(&mut self.section);
        if !self.json {
            println!("\n{name}");
        }
    }

    /// Adds a result without a target.
    pub fn fact(&mut self, name: &str, value: f64, unit: &str) {
        self.row(name, value, unit, None);
    }

    /// Adds a result that should be at least `target`.
    pub fn at_least(&mut self, name: &str, value: f64, unit: &str, target: f64) {
        self.row(name, value, unit, Some((target, "≥", value >= target)));
    }

    /// Adds a result that should be at most `target`.
    pub fn at_most(&mut self, name: &str, value: f64, unit: &str, target: f64) {
        self.row(name, value, unit, Some((target, "≤", value <= target)));
    }

    /// Adds the median and 99th percentile of times in seconds, as `NAMEp50` and `NAMEp99`; returns the median.
    pub fn times(&mut self, name: &str, mut seconds: Vec<f64>) -> f64 {
        let p50 = quantile(&mut seconds, 0.5);
        self.fact(&format!("{name}p50"), p50 * 1e3, "ms");
        self.fact(&format!("{name}p99"), quantile(&mut seconds, 0.99) * 1e3, "ms");
        p50
    }

    fn row(&mut self, name: &str, value: f64, unit: &str, target: Option<(f64, &str, bool)>) {
        self.clear_progress();
        self.rows.push(json!({
            "part": self.section, "name": name, "value": value, "unit": unit,
            "target": target.map(|target| target.0), "met": target.map(|target| target.2),
        }));
        if self.json {
            return;
        }
        let verdict = target.map_or(String::new(), |(target, sign, met)| {
            let off = ((value / target - 1.0) * 100.0).abs();
            let verdict = if met { "met".to_owned() } else { format!("MISSED by {off:.0} %") };
            format!("  target {sign} {}: {verdict}", formatted(target))
        });
        println!("  {name:<64} {:>12} {unit:<12}{verdict}", formatted(value));
    }

    /// Prints the JSON object with `--json`; returns the number of missed targets.
    pub fn end(&mut self) -> usize {
        self.clear_progress();
        if self.json {
            let (version, optimised) = (env!("CARGO_PKG_VERSION"), !cfg!(debug_assertions));
            println!("{}", json!({"version": version, "optimised": optimised, "rows": self.rows}));
        }
        self.rows.iter().filter(|row| row["met"] == false).count()
    }
}

/// Formats a number, with spaces between thousands.
fn formatted(value: f64) -> String {
    let digits = match value {
        100.0.. => format!("{value:.0}"),
        _ => return format!("{value:.2}"),
    };
    let first = if value >= 10_000.0 { digits.len() % 3 } else { digits.len() };
    let rest = digits.as_bytes()[first..].chunks(3).map(String::from_utf8_lossy);
    let parts = [digits[..first].into()].into_iter().chain(rest).filter(|part| !part.is_empty());
    parts.collect::<Vec<_>>().join(" ")
}

/// A number with its noun.
pub fn plural(count: usize, what: &str) -> String {
    format!("{count} {what}{}", if count == 1 { "" } else { "s" })
}

/// A quantile of the samples; `share` is from 0 to 1. Zero if there are no samples.
pub fn quantile(samples: &mut [f64], share: f64) -> f64 {
    samples.sort_unstable_by(f64::total_cmp);
    let at = ((samples.len() as f64 * share) as usize).min(samples.len().saturating_sub(1));
    samples.get(at).copied().unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_quantiles_are_right() {
        let texts = [0.5, 99.0, 123.4, 9_999.0, 10_000.0, 1_234_567.0].map(formatted);
        assert_eq!(texts, ["0.50", "99.00", "123", "9999", "10 000", "1 234 567"]);
        assert_eq!([0.0, 0.5, 1.0].map(|share| quantile(&mut [3.0, 1.0, 2.0], share)), [1.0, 2.0, 3.0]);
        assert_eq!(quantile(&mut [], 0.5), 0.0);
    }
}
