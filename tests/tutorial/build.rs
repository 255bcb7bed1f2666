//! Turns the pages of the tutorial into the code of one test program.
//!
//! The pages are the only copy of their programs. This script edits the reader's files as each
//! page says, and generates a test for each page, which `reader.rs` runs.
//!
//! | in a page | meaning |
//! |---|---|
//! | a `rust` block | the whole of the file that the text has named last, such as `src/cart.rs` |
//! | a `diff` block | a change to that file |
//! | "Delete" before the name of a file | the file is removed |
//! | a `console` block | commands after `$`, or `^C` or `^\`, each with its output |
//! | a `text` block | lines that the program that was started last prints |
//! | an `sh` block | commands that set the crate or PostgreSQL up; `Cargo.toml` and `reader.rs` replace them |

use std::collections::BTreeMap;
use std::path::Path;
use std::{env, fs};

const DOCS: &str = "../../docs";

#[derive(Default)]
struct Project {
    /// The reader's files, by the names of their modules.
    files: BTreeMap<String, String>,
    /// Each version of a file that a program needs, with the name of its generated module.
    /// Programs share the versions that they have in common, to save compile time.
    modules: BTreeMap<String, String>,
    /// The path of the test of shapes, before a page makes a change that it refuses.
    first_shapes: Option<String>,
}

impl Project {
    fn patch(&mut self, file: &str, diff: &[&str], place: &str) {
        let without = |sign| -> String {
            let lines = diff.iter().filter(|line| !line.starts_with(sign));
            lines
                .map(|line| format!("{}\n", line.get(1..).unwrap_or("")))
                .collect()
        };
        let (old, new) = (without('+'), without('-'));
        let text = self.files.get_mut(file).expect(place);
        let found = text.matches(&old).count();
        assert_eq!(found, 1, "{place}: the change must fit {file}.rs once");
        *text = text.replace(&old, &new);
    }

    /// Generates the module for the current version of a file, and returns its name.
    fn module(&mut self, file: &str) -> String {
        let mut code = self.files[file].replace("#[cfg(test)]\nmod tests;\n", "");
        for other in self.files.keys().cloned().collect::<Vec<_>>() {
            let (path, declaration) = (format!("crate::{other}::"), format!("mod {other};"));
            if code.contains(&path) {
                code = code.replace(&path, &format!("crate::{}::", self.module(&other)));
            }
            if file == "main" && other != "main" && other != "tests" {
                assert!(code.contains(&declaration), "main.rs lacks {declaration}");
                let module = self.module(&other);
                let import = format!("#[allow(unused_imports)] use crate::{module} as {other};");
                code = code.replace(&declaration, &import);
            }
        }
        let name = format!("{file}_{}", self.modules.len());
        self.modules.entry(code).or_insert(name).clone()
    }

    /// Returns the path of the test in the current version of a file.
    fn test(&mut self, file: &str) -> String {
        let module = self.module(file);
        let (_, test) = self.files[file].split_once("test]\n").unwrap();
        let (_, signature) = test.split_once("fn ").unwrap();
        format!("{module}::{}", signature.split_once('(').unwrap().0)
    }

    /// Returns the code of the `Step` that runs a command.
    fn step(&mut self, command: &str) -> String {
        if command == "^C" {
            "Step::Interrupt".to_owned()
        } else if command == "^\\" {
            "Step::Kill".to_owned()
        } else if command.ends_with("cargo run") {
            format!("Step::Run({command:?}, {}::main)", self.module("main"))
        } else if command == "cargo test" {
            format!("Step::Test({})", self.test("tests"))
        } else if command == "cargo test shapes" {
            let test = self.test("shapes");
            self.first_shapes.get_or_insert_with(|| test.clone());
            format!("Step::Test({test})")
        } else {
            format!("Step::Shell({command:?})")
        }
    }

    /// Applies the edits of a page in a part of the book, and returns the code of its test.
    fn follow(&mut self, part: &str, page: &str) -> String {
        let path = format!("{part}/tutorial/{page}.md");
        let text = fs::read_to_string(format!("{DOCS}/{path}")).unwrap();
        let mut lines = text.lines().zip(1..);
        let (mut file, mut steps) = ("", String::new());
        while let Some((line, number)) = lines.next() {
            let Some(language) = line.strip_prefix("```") else {
                for (at, start) in line.match_indices("`src/") {
                    file = line[at + start.len()..].split_once(".rs`").unwrap().0;
                    if line[..at].ends_with("Delete ") {
                        self.files.remove(file);
                    }
                }
                continue;
            };
            let block = lines.by_ref().map(|(line, _)| line);
            let block: Vec<_> = block.take_while(|line| *line != "```").collect();
            let place = format!("docs/{path}:{number}");
            match language {
                "rust" => _ = self.files.insert(file.to_owned(), block.join("\n") + "\n"),
                "diff" => self.patch(file, &block, &place),
                "text" => steps += &format!("({place:?}, Step::Read, &{block:?}),\n"),
                "console" => {
                    for part in block.chunk_by(|_, next| !next.starts_with("$ ")) {
                        let step = self.step(part[0].trim_start_matches("$ "));
                        steps += &format!("({place:?}, {step}, &{:?}),\n", &part[1..]);
                    }
                }
                "sh" => {}
                _ => panic!("{place}: a block in `{language}` would not be tested"),
            }
        }
        if steps.is_empty() {
            return steps;
        }
        let test = format!("{}_gives_what_it_shows", page.replace('-', "_"));
        let attributes = r#"#[test] #[ignore = "needs curl, and one page PostgreSQL"]"#;
        format!("{attributes}\nfn {test}() {{ follow({test:?}, &[\n{steps}]) }}\n")
    }
}

/// Makes `main` and tests callable, and replaces fixed ports by free ones.
fn adapt(code: &str) -> String {
    let mut code = code
        .replace("async fn main(", "pub async fn main(")
        .replace(
            "#[tokio::test]\n",
            "#[tokio::main(flavor = \"current_thread\")]\npub ",
        )
        .replace("#[test]\nfn ", "pub fn ");
    let literals = code
        .split('"')
        .filter(|text| text.starts_with("127.0.0.1:"));
    for address in literals.map(|text| format!("{text:?}")).collect::<Vec<_>>() {
        code = code.replace(&address, &format!("crate::address({address})"));
    }
    code
}

fn main() {
    println!("cargo::rerun-if-changed={DOCS}/SUMMARY.md");
    let summary = fs::read_to_string(format!("{DOCS}/SUMMARY.md")).unwrap();
    let (mut project, mut code) = (Project::default(), String::new());
    for link in summary.split("](").skip(1) {
        let path = link.split_once(".md").unwrap().0;
        if let Some((part, page)) = path.split_once("/tutorial/") {
            println!("cargo::rerun-if-changed={DOCS}/{path}.md");
            code += &project.follow(part, page);
        }
    }
    // It runs in this package's folder, and so reads the committed `shapes.txt`.
    let shapes = project.first_shapes.expect("a page tests the shapes");
    code += &format!("#[test] fn shapes_match_committed_file() {{ {shapes}() }}\n");
    for (module, name) in &project.modules {
        code += &format!("mod {name} {{\n{}}}\n", adapt(module));
    }
    let folder = env::var_os("OUT_DIR").unwrap();
    fs::write(Path::new(&folder).join("pages.rs"), code).unwrap();
}
