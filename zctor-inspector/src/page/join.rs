//! Joins `index.html` with its style sheets and JavaScript modules. `build.rs` includes this file.
//!
//! Each module becomes a function, and so keeps its scope. Only these forms are accepted, each on
//! one line and at its start:
//!
//! ```text
//! import { a, b } from "./module.js";
//! export function …, export async function …, export class …, export const …
//! ```

use std::path::Path;
use std::{fs, io};

/// Returns the text of a file of the page, by name.
pub(crate) type Read<'a> = &'a dyn Fn(&str) -> io::Result<String>;

/// Joins the page in `folder`.
pub(crate) fn folder(folder: &Path) -> io::Result<String> {
    files(&|name| {
        let path = folder.join(name);
        fs::read_to_string(&path)
            .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))
    })
}

/// Joins the page whose files `read` returns.
///
/// All lines end in `\n`, because browsers convert line ends before they hash a script.
pub(crate) fn files(read: Read<'_>) -> io::Result<String> {
    let mut html = String::new();
    for line in read("index.html")?.lines().map(str::trim) {
        if let Some(name) = between(line, r#"<link rel="stylesheet" href=""#, r#"" />"#) {
            let style = inline(read, name)?.join("\n");
            html += &format!("<style>\n{style}\n</style>");
        } else if let Some(name) = between(line, r#"<script type="module" src=""#, r#""></script>"#)
        {
            let mut script = Script::default();
            script.add(read, name)?;
            html += &format!("<script type=\"module\">\n{}</script>", script.text);
        } else {
            html += line;
        }
        html.push('\n');
    }
    Ok(html)
}

#[derive(Default)]
struct Script {
    text: String,
    /// The modules in `text`; the one at index n is the variable `$n`.
    joined: Vec<String>,
    /// The chain of imports that leads to the current module.
    importing: Vec<String>,
}

impl Script {
    /// Appends a module after its imports, once. Returns its index.
    fn add(&mut self, read: Read<'_>, name: &str) -> io::Result<usize> {
        if let Some(index) = self.joined.iter().position(|joined| joined == name) {
            return Ok(index);
        }
        self.importing.push(name.to_owned());
        let (mut body, mut exports) = (String::new(), Vec::new());
        for (index, line) in inline(read, name)?.iter().enumerate() {
            let refuse = |advice| invalid(name, index, advice);
            if first_word(line) == "import" {
                let (names, from) = import(line)
                    .ok_or_else(|| refuse(r#"write `import { a, b } from "./module.js";`"#))?;
                if self.importing.iter().any(|module| module == from) {
                    return Err(refuse("this import closes a cycle; remove it"));
                }
                body += &format!("const {{ {names} }} = ${};", self.add(read, from)?);
            } else if first_word(line) == "export" {
                let (exported, declaration) = export(line)
                    .ok_or_else(|| refuse("export only a named function, class or const"))?;
                exports.push(exported.to_owned());
                body += declaration;
            } else {
                body += line;
            }
            body.push('\n');
        }
        self.importing.pop();
        let (index, exports) = (self.joined.len(), exports.join(", "));
        self.text += &format!(
            "// {name}\nconst ${index} = (() => {{\n{body}return {{ {exports} }};\n}})();\n"
        );
        self.joined.push(name.to_owned());
        Ok(index)
    }
}

/// Returns the lines of a file, unless one of them would confuse the HTML parser.
fn inline(read: Read<'_>, name: &str) -> io::Result<Vec<String>> {
    let lines: Vec<String> = read(name)?.lines().map(str::to_owned).collect();
    let has_tag = |line: &String| {
        let line = line.to_ascii_lowercase();
        let tags = ["<script", "</script", "<style", "</style", "<!--"];
        tags.iter().any(|tag| line.contains(tag))
    };
    match lines.iter().position(has_tag) {
        Some(index) => Err(invalid(
            name,
            index,
            "this tag cannot be inlined; remove it",
        )),
        None => Ok(lines),
    }
}

/// Returns the list of names and the file of an import.
fn import(line: &str) -> Option<(&str, &str)> {
    let (names, from) = between(line, "import { ", "\";")?.split_once(" } from \"./")?;
    let plain = names.split(", ").all(|name| first_word(name) == name);
    (plain && !from.contains('/')).then_some((names, from))
}

/// Returns the name and the declaration of an export.
fn export(line: &str) -> Option<(&str, &str)> {
    let declaration = line.strip_prefix("export ")?;
    let kinds = ["function ", "async function ", "class ", "const "];
    let name = first_word(
        kinds
            .iter()
            .find_map(|kind| declaration.strip_prefix(kind))?,
    );
    (!name.is_empty()).then_some((name, declaration))
}

fn first_word(text: &str) -> &str {
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_');
    &text[..end.unwrap_or(text.len())]
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    text.strip_prefix(start)?.strip_suffix(end)
}

fn invalid(file: &str, index: usize, advice: &str) -> io::Error {
    let message = format!("{file}:{}: {advice}", index + 1);
    io::Error::new(io::ErrorKind::InvalidData, message)
}
