//! Generates the verbs of the SDKs from the catalogue: `cargo xtask docs`.
//!
//! ```text
//!   catalogue ──specs──▶ machines, verbs, records ─┬─rust──────▶ crates/synod-client/src/verbs/*.rs
//!                                                  ├─python────▶ sdk/python/src/synod/verbs/*.py
//!                                                  ├─typescript▶ sdk/typescript/src/verbs/*.ts
//!                                                  └─console───▶ crates/synod-api/console/src/replies.d.ts
//! ```
//!
//! The first argument is the root of the repository.

mod console;
mod listed;
mod python;
mod rust;
mod specs;
mod typescript;

use std::path::Path;

fn main() -> std::io::Result<()> {
    let root = std::env::args().nth(1).expect("the root of the repository");
    for (folder, files) in [
        ("crates/synod-client/src/verbs", rust::files()),
        ("crates/synod-values/src", listed::files()),
        ("sdk/python/src/synod/verbs", python::files()),
        ("sdk/typescript/src/verbs", typescript::files()),
        ("crates/synod-api/console/src", console::files()),
    ] {
        let folder = Path::new(&root).join(folder);
        for (name, text) in files {
            let file = folder.join(name);
            std::fs::create_dir_all(file.parent().unwrap_or(&folder))?;
            // A file that is written again would be compiled again.
            if std::fs::read_to_string(&file).ok().as_ref() != Some(&text) {
                std::fs::write(&file, text)?;
                println!("{}", file.display());
            }
        }
    }
    Ok(())
}
