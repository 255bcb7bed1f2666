//! Checks that each error message occurs in the expected output of a program in `ui-tests/`.
//!
//! The messages are the string literals in `wording/`, found by a parser. A literal of `format!`
//! matches any text in its placeholders.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use syn::visit::{self, Visit};

/// Returns the folder of the workspace.
fn workspace() -> PathBuf {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    here.parent().unwrap_or(here).to_owned()
}

/// Returns all files with that extension, also in subfolders.
fn files(under: &Path, ending: &str) -> Vec<PathBuf> {
    let mut all = Vec::new();
    for entry in fs::read_dir(under).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            all.extend(files(&path, ending));
        } else if path.extension().is_some_and(|found| found == ending) {
            all.push(path);
        }
    }
    all.sort();
    all
}

fn text(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_default()
}

/// The parts of a text between its placeholders.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Template(Vec<String>);

impl Template {
    /// Splits the literal of a `format!`. `{{Self}}` is a placeholder for the compiler.
    fn new(format: &str) -> Template {
        let format = format.replace("{{Self}}", "{}");
        let (mut parts, mut part, mut gap) = (Vec::new(), String::new(), false);
        let mut letters = format.chars().peekable();
        while let Some(letter) = letters.next() {
            match letter {
                '{' | '}' if letters.peek() == Some(&letter) && !gap => {
                    letters.next();
                    part.push(letter);
                }
                '{' => {
                    gap = true;
                    parts.push(std::mem::take(&mut part));
                }
                '}' => gap = false,
                _ if gap => {}
                _ => part.push(letter),
            }
        }
        parts.push(part);
        Template(parts)
    }

    /// Returns true if the whole text matches.
    fn is(&self, text: &str) -> bool {
        let (Some((first, more)), text) = (self.0.split_first(), text.trim()) else {
            return false;
        };
        let Some((last, middle)) = more.split_last() else {
            return first.trim() == text;
        };
        let Some(rest) = text.strip_prefix(first.trim_start()) else {
            return false;
        };
        let Some(mut rest) = rest.strip_suffix(last.trim_end()) else {
            return false;
        };
        middle
            .iter()
            .all(|part| match rest.split_once(part.as_str()) {
                Some((_, after)) => {
                    rest = after;
                    true
                }
                None => false,
            })
    }
}

/// The messages of one file.
#[derive(Default)]
struct Messages {
    /// The first lines of messages.
    what: BTreeSet<Template>,
    /// Fixes, reasons, and parts of them.
    more: BTreeSet<Template>,
}

impl Messages {
    fn of(path: &Path) -> Messages {
        let mut messages = Messages::default();
        if let Ok(file) = syn::parse_file(&text(path)) {
            messages.visit_file(&file);
        }
        messages
    }

    fn add(&mut self, literal: &str, first: bool) {
        if first {
            self.what.insert(Template::new(literal));
        } else if literal.contains(' ') {
            self.more.insert(Template::new(literal));
        }
    }

    /// Returns the literal of an expression, also if it is in a `format!`.
    fn literal(expr: &syn::Expr) -> Option<String> {
        match expr {
            syn::Expr::Lit(syn::ExprLit {
                lit: syn::Lit::Str(text),
                ..
            }) => Some(text.value()),
            syn::Expr::Macro(call) if call.mac.path.is_ident("format") => {
                Some(format_of(call.mac.tokens.clone())?.value())
            }
            _ => None,
        }
    }
}

fn format_of(tokens: proc_macro2::TokenStream) -> Option<syn::LitStr> {
    let first = tokens.into_iter().next()?;
    syn::parse2(first.into()).ok()
}

impl<'a> Visit<'a> for Messages {
    fn visit_item_mod(&mut self, item: &'a syn::ItemMod) {
        // Skips unit tests.
        if item.ident != "tests" {
            visit::visit_item_mod(self, item);
        }
    }

    fn visit_expr_call(&mut self, call: &'a syn::ExprCall) {
        let is_new = matches!(&*call.func, syn::Expr::Path(path) if {
            let names: Vec<_> = path.path.segments.iter().map(|one| one.ident.to_string()).collect();
            names == ["Message", "new"]
        });
        match call
            .args
            .first()
            .and_then(Messages::literal)
            .filter(|_| is_new)
        {
            Some(literal) => self.add(&literal, true),
            None => visit::visit_expr_call(self, call),
        }
    }

    fn visit_lit_str(&mut self, literal: &'a syn::LitStr) {
        self.add(&literal.value(), false);
    }

    fn visit_macro(&mut self, call: &'a syn::Macro) {
        if let Some(literal) = format_of(call.tokens.clone()) {
            self.add(&literal.value(), false);
        }
    }

    // Skips documentation.
    fn visit_attribute(&mut self, _: &'a syn::Attribute) {}
}

fn messages() -> BTreeMap<String, Messages> {
    let folder = workspace().join("zctor-macros/src/wording");
    files(&folder, "rs")
        .into_iter()
        .map(|path| {
            let name = path.file_stem().unwrap_or_default();
            (name.to_string_lossy().into_owned(), Messages::of(&path))
        })
        .collect()
}

/// The expected output of one program: the errors, and all lines.
struct Expected {
    case: String,
    errors: Vec<Error>,
    lines: Vec<String>,
}

struct Error {
    /// The first line without `error: ` or `evaluation panicked: `.
    text: String,
    /// The code of a compiler error, such as `E0277`.
    code: Option<String>,
    /// True for the error of a lint.
    lint: bool,
}

fn expected() -> Vec<Expected> {
    let folder = workspace().join("ui-tests/fail");
    files(&folder, "stderr")
        .into_iter()
        .chain(files(&workspace().join("ui-tests/arena/fail"), "stderr"))
        .chain(files(&workspace().join("ui-tests/remote/fail"), "stderr"))
        .map(|path| {
            let case = path.strip_prefix(&folder).unwrap_or(&path);
            let all = text(&path);
            Expected {
                case: case.with_extension("").to_string_lossy().into_owned(),
                errors: all.split("\n\nerror").map(Error::of).collect(),
                lines: all.lines().map(str::to_owned).collect(),
            }
        })
        .collect()
}

impl Error {
    fn of(paragraph: &str) -> Error {
        let paragraph = paragraph.trim_start_matches("error");
        let first = paragraph.lines().next().unwrap_or_default();
        let (code, text) = match first.split_once(": ") {
            Some((code, text)) => (code.trim_matches(['[', ']']), text),
            None => ("", first),
        };
        Error {
            text: text.trim_start_matches("evaluation panicked: ").to_owned(),
            code: (!code.is_empty()).then(|| code.to_owned()),
            lint: paragraph.contains("the lint level is defined here"),
        }
    }
}

#[test]
fn every_error_message_occurs_in_ui_tests() {
    let expected = expected();
    let errors: Vec<&str> = expected
        .iter()
        .flat_map(|expected| expected.errors.iter().map(|error| error.text.as_str()))
        .collect();
    let others: BTreeSet<&str> = expected
        .iter()
        .flat_map(|expected| &expected.lines)
        .map(|line| {
            let line = line.trim();
            let line = line.trim_start_matches(['=', '|']).trim_start();
            line.split_once(": ").map_or(line, |(_, text)| text)
        })
        .collect();
    let mut missing = Vec::new();
    for (file, messages) in messages() {
        for template in &messages.what {
            if !errors.iter().any(|error| template.is(error)) {
                missing.push(format!("{file}: {}", template.0.join("…")));
            }
        }
        for template in &messages.more {
            // A part of a message may occur anywhere in a line.
            let mut anywhere = template.clone();
            anywhere.0.insert(0, String::new());
            anywhere.0.push(String::new());
            if !others.iter().any(|line| anywhere.is(line)) {
                missing.push(format!("{file}: help: {}", template.0.join("…")));
            }
        }
    }
    assert!(
        missing.is_empty(),
        "no case in ui-tests/fail shows these:\n{}",
        missing.join("\n")
    );
}

/// Each error in the expected output is one of our messages, a lint, or a compiler error with a
/// code. Any other one would be an unforeseen error.
#[test]
fn every_error_in_ui_tests_is_known() {
    let what: BTreeSet<Template> = messages().into_values().flat_map(|one| one.what).collect();
    for Expected { case, errors, .. } in expected() {
        for error in &errors {
            assert!(
                error.code.is_some()
                    || error.lint
                    || OF_THE_COMPILER
                        .iter()
                        .any(|start| error.text.starts_with(start))
                    || what.iter().any(|template| template.is(&error.text)),
                "{case}: who says `{}`?",
                error.text
            );
        }
        assert!(!errors.is_empty(), "{case}");
    }
}

/// Compiler errors without a code.
const OF_THE_COMPILER: &[&str] = &[
    "future cannot be sent between threads safely",
    "expected ",
    "lifetime may not live long enough",
    "unused ",
];

/// Each line that the guide's page of mistakes quotes occurs in the expected output of a program,
/// except for the frame around the source. A program denies a lint whose warning the page quotes.
#[test]
fn every_quote_of_the_guide_occurs_in_ui_tests() {
    let expected: Vec<String> = files(&workspace().join("ui-tests/fail"), "stderr")
        .into_iter()
        .chain(files(&workspace().join("ui-tests/remote/fail"), "stderr"))
        .map(|path| text(&path).replace("evaluation panicked: ", ""))
        .collect();
    let page = text(&workspace().join("docs/actors/common-mistakes.md"));
    let quotes = page.split("```text\n").skip(1);
    let quotes = quotes.filter_map(|block| block.split("```").next());
    let lines: Vec<_> = quotes.flat_map(str::lines).collect();
    let mut missing = Vec::new();
    for line in &lines {
        let bare = line.trim().trim_start_matches(['|', '=']).trim_start();
        let bare = bare.trim_start_matches("warning");
        let is_frame = bare.is_empty() || bare == "..." || bare.starts_with("-->");
        if !is_frame && !expected.iter().any(|expected| expected.contains(bare)) {
            missing.push(*line);
        }
    }
    assert!(lines.len() > 20, "the page was not read");
    assert!(
        missing.is_empty(),
        "no case in ui-tests/fail shows these:\n{}",
        missing.join("\n")
    );
}

/// Checks the number of programs for each kind of mistake.
#[test]
fn every_kind_of_mistake_has_ui_tests() {
    let expected = expected();
    let mut kinds: BTreeMap<String, usize> = BTreeMap::new();
    for Expected { case, .. } in &expected {
        let kind = case.split('/').next().unwrap_or_default();
        *kinds.entry(kind.to_owned()).or_default() += 1;
    }
    for kind in [
        "conflict",
        "duplicate",
        "generics",
        "lifetimes",
        "malformed",
        "misplaced",
        "missing",
        "name-collision",
        "recovery",
        "signature",
        "types",
        "unknown",
        "useless",
    ] {
        let cases = kinds.get(kind).copied().unwrap_or_default();
        assert!(cases >= 6, "only {cases} cases of {kind}");
    }
    let count = |folder| files(&workspace().join(folder), "rs").len();
    let programs =
        count("ui-tests/fail") + count("ui-tests/arena/fail") + count("ui-tests/remote/fail");
    assert_eq!(programs, expected.len(), "each program has its .stderr");
    let what: BTreeSet<Template> = messages().into_values().flat_map(|one| one.what).collect();
    let right = files(&workspace().join("ui-tests/pass"), "rs").len();
    println!(
        "{programs} programs with mistakes, {right} without, {} different messages",
        what.len()
    );
    assert!(programs >= 150 && right >= 40 && what.len() >= 100);
}

#[test]
fn placeholders_match_any_text() {
    let template = Template::new("`{name}` is {{given}} twice in {}");
    assert!(template.is("`a b` is {given} twice in x"));
    assert!(!template.is("`a` is {given} once in x"));
    assert!(Template::new("as it is").is("as it is"));
    assert!(!Template::new("as it is").is("as it is not"));
}
