//! The folders of the SDKs for Python and TypeScript form layers. Imports that only type checkers read do not count.

use super::{File, Finding, finding};

/// The sources of each SDK, and its folders from the highest to the lowest.
const LAYERS: [(&str, &[&str]); 2] = [
    (
        "sdk/python/src/synod/",
        &["_adapters", "_worker", "_meter", "_a2a", "_replay", "_client", "_transport", "_values"],
    ),
    ("sdk/typescript/src/", &["ai", "client", "worker", "meter", "a2a", "replay", "transport", "values"]),
];

/// No folder imports from a higher one.
pub fn sdks_form_layers(files: &[File]) -> Vec<Finding> {
    let mut found = Vec::new();
    for (file, (root, layers)) in files.iter().flat_map(|file| LAYERS.map(|sdk| (file, sdk))) {
        let folder = file.path.strip_prefix(root).and_then(|path| path.split('/').next());
        let Some(own) = layers.iter().position(|layer| Some(*layer) == folder) else { continue };
        for (line, higher) in imports(file.lines()).filter(|(_, to)| layers[..own].contains(to)) {
            found.push(finding(
                file,
                line,
                format!("{} imports from {higher}; move what both need below them", layers[own]),
            ));
        }
    }
    found
}

/// The other folders that these lines import from.
fn imports<'t>(lines: impl Iterator<Item = (usize, &'t str)>) -> impl Iterator<Item = (usize, &'t str)> {
    let mut is_for_types = false;
    lines.filter_map(move |(n, line)| {
        if line.starts_with(char::is_alphabetic) {
            is_for_types = line.starts_with("import type ") || line == "if TYPE_CHECKING:";
        }
        let (_, path) =
            line.split_once("from ..").or(line.split_once("from \"../")).filter(|_| !is_for_types)?;
        Some((n, path.split(['.', '/', ' ']).next()?))
    })
}

#[test]
fn only_imports_that_run_count() {
    let text = "from ..a.b import c\nif TYPE_CHECKING:\n    from ..d import e\nimport type {\n} from \"../f/g.js\";\nimport h from \"../i/j.js\";";
    assert_eq!(imports(text.lines().enumerate()).collect::<Vec<_>>(), [(0, "a"), (5, "i")]);
}
