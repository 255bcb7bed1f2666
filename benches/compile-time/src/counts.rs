//! Counts the lines of LLVM IR that each further actor adds to a debug build. Unlike a time, the
//! count does not depend on the machine's load. It does depend on the version of the compiler.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::{self, Path};
use std::process::Command;

use crate::package;
use crate::programs::{DURABLE, PLAIN, Program, Shape, Types};

/// The most lines for each further actor: just above the count with Rust 1.100 on x86-64 Linux.
const LIMITS: [(&str, Program, i64); 2] = [("plain", PLAIN, 18_700), ("durable", DURABLE, 52_000)];

/// The number of messages of each actor.
const MESSAGES: usize = 10;

/// The number of functions that are listed for an actor above its limit.
const LISTED: usize = 30;

/// Lines by the name of the function.
type Lines = BTreeMap<String, i64>;

/// Prints the counts. Returns false if one is above its limit.
pub fn run(folder: &Path) -> Result<bool, String> {
    let target = match std::env::var_os("CARGO_TARGET_DIR") {
        Some(target) => {
            path::absolute(target).map_err(|error| format!("CARGO_TARGET_DIR: {error}"))?
        }
        None => folder.join("target"),
    };
    let mut kept = true;
    for (name, program, limit) in LIMITS {
        let lines = of_further_actor(&program, &folder.join(name), &target)?;
        let sum: i64 = lines.values().sum();
        if sum <= 0 {
            return Err(format!("found no LLVM IR of the second {name} actor"));
        }
        let word = if sum <= limit { "ok    " } else { "MISSED" };
        println!("{word} each further {name} actor: {sum} lines of LLVM IR, limit: {limit}");
        if sum > limit {
            kept = false;
            print_largest(lines);
        }
    }
    Ok(kept)
}

fn print_largest(lines: Lines) {
    let mut functions = Vec::from_iter(lines);
    functions.sort_by_key(|(_, lines)| Reverse(*lines));
    for (name, lines) in functions.iter().take(LISTED) {
        println!("{lines:>12}  {name:.150}");
    }
    println!(
        "Move code out of generic functions, or raise `LIMITS` in {}.",
        file!()
    );
}

/// Returns the difference between two actors and one, because the first also pays for shared code.
fn of_further_actor(program: &Program, folder: &Path, target: &Path) -> Result<Lines, String> {
    package::write_manifest(program.dependencies, folder, &package::this_checkout()?)?;
    package::lock_versions(folder)?;
    let mut lines = count(&compile(program, 2, folder, target)?);
    for (name, shared) in count(&compile(program, 1, folder, target)?) {
        *lines.entry(name).or_default() -= shared;
    }
    Ok(lines)
}

/// Returns the IR as LLVM receives it.
fn compile(
    program: &Program,
    actors: usize,
    folder: &Path,
    target: &Path,
) -> Result<String, String> {
    package::write(
        &folder.join("src/main.rs"),
        &(program.source)(Shape::plain(actors, MESSAGES, Types::Standard)),
    )?;
    let file = format!("actors-{actors}.ll");
    let mut cargo = Command::new("cargo");
    cargo
        .args([
            "rustc",
            "-q",
            "--",
            "-Cno-prepopulate-passes",
            "-Ccodegen-units=1",
        ])
        .arg(format!("--emit=llvm-ir={file}"))
        .env("CARGO_PROFILE_DEV_DEBUG", "false");
    package::run(&mut cargo, folder, target)?;
    package::read(&folder.join(file))
}

/// Counts the instructions in functions, without labels, comments and continuation lines.
fn count(ir: &str) -> Lines {
    let mut all = Lines::new();
    let mut name = None;
    let mut lines = ir.lines();
    while let Some(line) = lines.next() {
        if line.starts_with("define ") {
            let body = lines.by_ref().take_while(|line| *line != "}");
            let instructions =
                body.filter(|line| line.starts_with("  ") && !line.starts_with("   "));
            *all.entry(name.unwrap_or(line).to_owned()).or_default() += instructions.count() as i64;
        } else if !line.starts_with("; Function Attrs") {
            // The compiler writes the demangled name in a comment above the function.
            name = line.strip_prefix("; ");
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn instances_of_a_function_add_their_instructions() {
        let instance = "\
; zctor::tell
; Function Attrs: uwtable
define void @tell() {
start:
; invoke zctor::push
  invoke void @push()
          to label %done unwind label %cleanup

done:
  ret void
}

; zctor::push
declare void @push()

";
        assert_eq!(
            count(&instance.repeat(2)),
            Lines::from([("zctor::tell".to_owned(), 4)])
        );
    }
}
