//! Finds circles of imports between the top modules of a crate, each with its folder.
//!
//! A re-export is no import, and an import through one counts for the module that defines the item.

use super::{File, Finding, finding};
use std::collections::{BTreeMap, BTreeSet};

/// The sources whose modules form layers, and the length of the path that names a layer.
const LAYERED: &[(&str, usize)] = &[
    ("crates/synod-core/src/", 1),
    ("crates/synod-node/src/", 1),
    ("crates/synod-api/src/", 1),
    ("crates/synod/src/", 2),
];

/// A path from the root of a crate.
type Path = Vec<String>;

/// No module imports from one that imports from it, directly or through others.
pub fn modules_form_layers(files: &[File]) -> Vec<Finding> {
    LAYERED.iter().flat_map(|(root, depth)| circles(files, root, *depth)).collect()
}

fn circles(files: &[File], root: &str, depth: usize) -> Vec<Finding> {
    let modules: BTreeMap<Path, &File> =
        files.iter().filter_map(|file| Some((module(&file.path, root)?, file))).collect();
    let (mut aliases, mut imports) = (BTreeMap::new(), Vec::new());
    for (own, file) in &modules {
        for Mention { line, path, is_use, is_public } in mentions(file) {
            let Some(path) = absolute(own, &path, &modules) else { continue };
            let alias = [&own[..], &path[path.len() - 1..]].concat();
            if is_use && !modules.contains_key(&alias) {
                aliases.insert(alias, path.clone());
            }
            if !is_public {
                imports.push((own, *file, line, path));
            }
        }
    }
    let mut edges: BTreeMap<(String, String), (&File, usize)> = BTreeMap::new();
    for (own, file, line, path) in imports {
        let path = defined(path, &aliases);
        if let (Some(from), Some(to)) = (own.get(..depth), path.get(..depth))
            && from != to
            && modules.contains_key(to)
        {
            edges.entry((from.join("::"), to.join("::"))).or_insert((file, line));
        }
    }
    let closes = |((from, to), (file, line)): (&(String, String), &(&File, usize))| {
        let way = way(edges.keys(), to, from)?.join(" → ");
        Some(finding(
            file,
            *line,
            format!("a circle of imports: {from} → {way}; move what both need below them"),
        ))
    };
    edges.iter().filter_map(closes).collect()
}

/// The module of a source file that is no test.
fn module(path: &str, root: &str) -> Option<Path> {
    let path = path.strip_prefix(root)?.strip_suffix(".rs")?;
    let words: Path = path.split('/').filter(|word| *word != "lib").map(str::to_owned).collect();
    (!words.iter().any(|word| matches!(&**word, "main" | "tests" | "simulation"))).then_some(words)
}

/// A path in the code of a file.
struct Mention {
    line: usize,
    path: String,
    is_use: bool,
    is_public: bool,
}

fn mentions(file: &File) -> Vec<Mention> {
    let (mut found, mut open) = (Vec::new(), None::<(usize, bool, String)>);
    let lines = file.lines().take_while(|(_, line)| *line != "mod tests {");
    for (line, text) in lines.map(|(n, text)| (n, text.split("//").next().unwrap_or(text).trim())) {
        let begins = text.split_once("use ").filter(|(before, _)| {
            before.is_empty() || before.starts_with("pub") && before.matches(' ').count() == 1
        });
        match (&mut open, begins) {
            (Some((.., tree)), _) => tree.push_str(text),
            (None, Some((before, tree))) => open = Some((line, !before.is_empty(), tree.to_owned())),
            (None, None) => {
                let words = text.split(|c: char| !c.is_alphanumeric() && !"_:$".contains(c));
                let paths = words.filter(|word| word.starts_with("crate::") || word.starts_with("super::"));
                found.extend(paths.map(|path| Mention {
                    line,
                    path: path.to_owned(),
                    is_use: false,
                    is_public: false,
                }));
            }
        }
        if let Some((line, is_public, tree)) = open.take_if(|(.., tree)| tree.ends_with(';')) {
            found.extend(leaves(&tree).into_iter().map(|path| Mention {
                line,
                path,
                is_use: true,
                is_public,
            }));
        }
    }
    found
}

/// The paths in the tree of a `use`.
fn leaves(tree: &str) -> Vec<String> {
    let (mut paths, mut prefixes) = (Vec::new(), vec![String::new()]);
    for piece in tree.split_inclusive(['{', '}', ',', ';']) {
        let (text, mark) = piece.split_at(piece.len() - 1);
        let text = text.trim().split(" as ").next().unwrap_or_default();
        let path = prefixes.last().cloned().unwrap_or_default() + text;
        match mark {
            "{" => prefixes.push(path),
            _ if !text.is_empty() => paths.push(path.trim_end_matches("::self").to_owned()),
            _ => {}
        }
        if mark == "}" {
            prefixes.pop();
        }
    }
    paths
}

/// The path from the root; `None` if it leads to another crate, or is the root.
fn absolute(own: &Path, path: &str, modules: &BTreeMap<Path, &File>) -> Option<Path> {
    let (mut whole, first) = (own.clone(), path.split("::").next()?);
    if !matches!(first, "crate" | "super" | "self")
        && !modules.contains_key(&[&own[..], &[first.to_owned()]].concat())
    {
        return None;
    }
    for word in path.split("::") {
        match word {
            "crate" => whole.clear(),
            "super" => drop(whole.pop()),
            "self" | "" => {}
            word => whole.push(word.to_owned()),
        }
    }
    Some(whole).filter(|whole| !whole.is_empty())
}

/// Follows re-exports.
fn defined(mut path: Path, aliases: &BTreeMap<Path, Path>) -> Path {
    for _ in 0..8 {
        let Some((len, to)) = (1..=path.len()).find_map(|len| Some((len, aliases.get(&path[..len])?))) else {
            break;
        };
        path = [to, &path[len..]].concat();
    }
    path
}

/// The shortest way along the edges, with both ends.
fn way<'e>(
    edges: impl Iterator<Item = &'e (String, String)> + Clone,
    from: &'e str,
    to: &str,
) -> Option<Vec<&'e str>> {
    let (mut ways, mut seen) = (std::collections::VecDeque::from([vec![from]]), BTreeSet::from([from]));
    while let Some(way) = ways.pop_front() {
        let last = *way.last()?;
        if last == to {
            return Some(way);
        }
        for (_, next) in edges.clone().filter(|(first, _)| first == last) {
            if seen.insert(next) {
                ways.push_back([&way[..], &[next]].concat());
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::super::samples::bites;
    use super::*;

    const STORE: &str = "crates/synod-node/src/store/files.rs";
    const REST: [(&str, &str); 4] = [
        ("crates/synod-node/src/store.rs", "pub use crate::node::Node;"),
        ("crates/synod-node/src/space.rs", "use crate::store::{\n    files::Files,\n};"),
        ("crates/synod-node/src/node.rs", "pub use crate::common::Fault;\nuse crate::space::Space;"),
        ("crates/synod-node/src/common.rs", ""),
    ];

    #[test]
    fn a_circle_is_found_however_the_import_is_written() {
        let with = |text| [&REST[..], &[(STORE, text)]].concat();
        let good =
            with("use crate::node::Fault; // crate::node::Node\nmod tests {\nuse crate::space::Space;");
        for bad in [
            "use crate::space::Space;",
            "use crate::{common, node::{self as up}};",
            "let node = crate::node::Node::open();",
            "use super::super::space;",
            "use super::Node;",
        ] {
            bites(modules_form_layers, &with(bad), (STORE, 1), &good);
        }
    }
}
