//! The end of both demos: commands to inspect the result, `summary.json`, and the check of the log.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::node::SPACE;

/// Prints commands and files with a description each. `out` is the folder as it was given on the command line.
pub fn look_at(heading: &str, out: &Path, rows: &[(String, &str)]) {
    let out = quoted(out);
    let common = [
        (
            format!("{} log verify --space {SPACE} --data {out}/node", program()),
            "verifies the log of the run",
        ),
        (format!("{out}/timeline.svg"), "which process held which lease when"),
        (format!("{out}/summary.json"), "all results as JSON"),
    ];
    let width = rows.iter().chain(&common).map(|(what, _)| what.chars().count()).max().unwrap_or(0);
    println!("\n{heading}:");
    for (what, about) in rows.iter().chain(&common) {
        println!("  {what:<width$}   {about}");
    }
}

/// Writes `summary.json`.
pub fn write_summary(folder: &Path, summary: &Value) -> io::Result<()> {
    fs::write(folder.join("summary.json"), format!("{summary:#}\n"))
}

/// The result of `synod log verify` for the log of the run; null if it fails.
pub fn verify(folder: &Path) -> Value {
    let words = ["log", "verify", "--json", "--space", SPACE, "--data"];
    let output = crate::own_command().args(words).arg(folder.join("node")).output();
    output.ok().and_then(|output| serde_json::from_slice(&output.stdout).ok()).unwrap_or_default()
}

/// The command that runs this program: `synod` if it is found in PATH, else its path.
pub fn program() -> String {
    let path = std::env::current_exe().unwrap_or_else(|_| PathBuf::from("synod"));
    let dirs = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&dirs).map(|dir| dir.join("synod")).find(|file| file.is_file());
    if found.and_then(|file| file.canonicalize().ok()) == path.canonicalize().ok() {
        return "synod".to_owned();
    }
    let here = std::env::current_dir().unwrap_or_default();
    quoted(path.strip_prefix(&here).unwrap_or(&path))
}

/// A path, quoted for a shell if necessary.
pub fn quoted(path: &Path) -> String {
    let text = path.to_string_lossy();
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./:@%+=,".contains(c);
    match !text.is_empty() && text.chars().all(plain) {
        true => text.into_owned(),
        false => format!("'{}'", text.replace('\'', "'\\''")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_quoted_if_a_shell_would_split_it() {
        let output = ["./a-b/c.d", "it's here", ""].map(|path| quoted(Path::new(path)));
        assert_eq!(output, ["./a-b/c.d", r"'it'\''s here'", "''"]);
    }
}
