//! Codex's `config.toml`, which lists its MCP servers.

use super::SetupOptions;
use toml_edit::{Array, DocumentMut, Item, Table, value};

/// Variables that lead to a node. Codex passes only named variables to a server.
pub const VARIABLES: [&str; 8] = [
    "SYNOD_DATA",
    "SYNOD_URL",
    "SYNOD_CA",
    "SYNOD_TOKEN",
    "SYNOD_AGENT",
    "SYNOD_SPACE",
    "SYNOD_PENDING",
    "XDG_STATE_HOME",
];

/// Adds or removes the server; the rest of the file stays unchanged.
pub fn server(text: Option<&str>, options: &SetupOptions) -> Result<Option<String>, String> {
    let before = text.unwrap_or("");
    let mut file: DocumentMut = before.parse().map_err(|error: toml_edit::TomlError| error.to_string())?;
    if options.remove {
        if let Some(servers) = file.get_mut("mcp_servers").and_then(Item::as_table_like_mut) {
            servers.remove("synod");
            if servers.is_empty() {
                file.remove("mcp_servers");
            }
        }
        let after = file.to_string();
        return Ok(if after.trim().is_empty() && after != before { None } else { text.map(|_| after) });
    }
    let servers = file.entry("mcp_servers").or_insert_with(|| {
        let mut table = Table::new();
        table.set_implicit(true);
        Item::Table(table)
    });
    let servers = servers.as_table_like_mut().ok_or("`mcp_servers` is not a table")?;
    match servers.get_mut("synod").map(Item::as_table_like_mut) {
        Some(None) => return Err("`mcp_servers.synod` is not a table".into()),
        Some(Some(there)) => {
            let runs = there.get("command").and_then(Item::as_str).and_then(|word| word.rsplit('/').next());
            if runs != Some("synod") || options.space.is_some() {
                there.insert("command", value(&options.program));
                there.insert("args", value(args(options)));
            }
            // A list of an earlier release lacks some.
            let names = |list: &Array, name| list.iter().any(|known| known.as_str() == Some(name));
            if let Some(list) = there
                .get_mut("env_vars")
                .and_then(Item::as_array_mut)
                .filter(|list| names(list, "SYNOD_DATA"))
            {
                let missing: Vec<&str> = VARIABLES.into_iter().filter(|name| !names(list, name)).collect();
                list.extend(missing);
            }
        }
        None => {
            let mut table = Table::new();
            table["command"] = value(&options.program);
            table["args"] = value(args(options));
            table["env_vars"] = value(VARIABLES.iter().copied().collect::<Array>());
            servers.insert("synod", Item::Table(table));
        }
    }
    let after = file.to_string();
    // Remove the empty line before a table in a new file.
    Ok(Some(after.trim_start_matches('\n').to_owned()))
}

fn args(options: &SetupOptions) -> Array {
    let space = options.space.iter().flat_map(|space| ["--space", space]);
    std::iter::once("mcp").chain(space).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(remove: bool) -> SetupOptions {
        SetupOptions { program: "synod".into(), space: None, require_lock: false, remove }
    }

    #[test]
    fn the_rest_stays() {
        let text = "# mine\nmodel = \"m\" # good\n\n[mcp_servers.other]\ncommand = \"x\"\n";
        let after = server(Some(text), &options(false)).unwrap().unwrap();
        assert!(after.starts_with(text), "{after}");
        assert!(after.contains("\n[mcp_servers.synod]\ncommand = \"synod\"\nargs = [\"mcp\"]\n"), "{after}");
        assert_eq!(server(Some(&after), &options(false)).unwrap().as_deref(), Some(&*after));
        assert_eq!(server(Some(&after), &options(true)).unwrap().as_deref(), Some(text));
    }

    #[test]
    fn a_new_file_comes_and_goes() {
        let new = server(None, &options(false)).unwrap().unwrap();
        assert!(new.starts_with("[mcp_servers.synod]\n"), "{new}");
        assert_eq!(server(Some(&new), &options(true)).unwrap(), None);
        assert_eq!(server(None, &options(true)).unwrap(), None);
        assert!(server(Some("a = "), &options(false)).is_err());
        let own = "[mcp_servers.synod]\ncommand = \"/opt/synod\"\nargs = [\"mcp\", \"--as\", \"heron\"]\n";
        assert_eq!(server(Some(own), &options(false)).unwrap().as_deref(), Some(own));
    }
}
