//! The name under which the user's crate depends on zctor: `actors = { package = "zctor", … }`.
//!
//! A macro cannot ask for the name of its own crate, so generated code uses the one in the
//! manifest, unless the user writes `crate = path`. Without a manifest it is `zctor`.

use std::path::PathBuf;
use std::{env, fs};

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

/// Returns the default path to zctor.
pub(crate) fn root() -> TokenStream {
    path_to("zctor", read().as_deref())
}

/// Returns the default path to a package, or `None` if the manifest does not mention it.
pub(crate) fn dependency(package: &str) -> Option<TokenStream> {
    let manifest = read();
    let mentions = |text: &String| text.replace('_', "-").contains(package);
    manifest
        .as_ref()
        .is_none_or(mentions)
        .then(|| path_to(package, manifest.as_deref()))
}

fn path_to(package: &str, manifest: Option<&str>) -> TokenStream {
    let name = manifest.and_then(|manifest| name_in(manifest, package));
    let name = name.and_then(|name| syn::parse_str::<Ident>(&name).ok());
    let name = name.unwrap_or_else(|| Ident::new(&package.replace('-', "_"), Span::call_site()));
    quote!(::#name)
}

fn read() -> Option<String> {
    let folder = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR")?);
    fs::read_to_string(folder.join("Cargo.toml")).ok()
}

/// Returns the other name of the dependency, unless it is also listed under its own name.
fn name_in(manifest: &str, wanted: &str) -> Option<String> {
    let (mut table, mut found) = ("", None);
    for line in manifest.lines().map(str::trim) {
        if let Some(header) = line.strip_prefix('[') {
            table = header.split(']').next().unwrap_or("");
            if is_of_dependencies(table, wanted) {
                return None;
            }
            continue;
        }
        let Some((key, value)) = line.split_once('=') else {
            continue;
        };
        let key = unquoted(key);
        if table.ends_with("dependencies") {
            let package = value.split_once("package").map(|(_, package)| package);
            let package = package.and_then(|rest| rest.trim_start().strip_prefix('='));
            match package.map(first_text) {
                Some(package) if package == wanted => found = Some(key),
                None if key.split('.').next() == Some(wanted) => return None,
                _ => {}
            }
        } else if key == "package" && first_text(value) == wanted {
            let name = table.rsplit_once("dependencies.");
            found = name.map(|(_, name)| unquoted(name)).or(found);
        }
    }
    found.map(|name| name.replace('-', "_"))
}

/// Returns true for the table of a single dependency, `[dependencies.name]`.
fn is_of_dependencies(table: &str, name: &str) -> bool {
    table
        .strip_suffix(name)
        .is_some_and(|before| before.ends_with("dependencies."))
}

fn unquoted(key: &str) -> &str {
    key.trim().trim_matches(['"', '\''])
}

/// Returns the text in quotes at the beginning of the value.
fn first_text(value: &str) -> &str {
    let value = value.trim_start();
    let quote = value
        .chars()
        .next()
        .filter(|mark| matches!(mark, '"' | '\''));
    let text = quote.and_then(|quote| value.get(1..)?.split(quote).next());
    text.unwrap_or("")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn renamed_dependency_is_found() {
        for manifest in [
            "[dependencies]\nactors = { version = \"1\", package = \"zctor\" }",
            "[dependencies]\nserde = \"1\"\nactors = { package = 'zctor' } # renamed",
            "[dependencies.actors]\nversion = \"1\"\npackage = \"zctor\"\n[features]\na = []",
            "[target.'cfg(unix)'.dependencies]\n\"actors\" = {package=\"zctor\"}",
            "[dev-dependencies.actors]\npackage = \"zctor\"",
        ] {
            assert_eq!(
                name_in(manifest, "zctor").as_deref(),
                Some("actors"),
                "{manifest}"
            );
        }
        let both = "[dependencies]\nzctor = \"1\"\nnodes = { package = \"zctor-cluster\" }";
        assert_eq!(name_in(both, "zctor-cluster").as_deref(), Some("nodes"));
        let dashed = "[dependencies]\nmy-actors = { package = \"zctor\" }";
        assert_eq!(name_in(dashed, "zctor").as_deref(), Some("my_actors"));
    }

    #[test]
    fn own_name_is_preferred() {
        for manifest in [
            "",
            "[package]\nname = \"zctor\"",
            "[dependencies]\nzctor = \"1\"",
            "[dependencies]\nzctor.workspace = true\nold = { package = \"zctor\", version = \"0\" }",
            "[dependencies]\nold = { package = \"zctor\", version = \"0\" }\n[dependencies.zctor]\nversion = \"1\"",
            "[dependencies]\nactors = { package = \"zctor-like\" }",
            "# [dependencies]\n# actors = { package = \"zctor\" }",
        ] {
            assert_eq!(name_in(manifest, "zctor"), None, "{manifest}");
        }
    }
}
