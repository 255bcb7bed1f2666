//! Runs the commands of each page of the tutorial, and compares their output with the page.
//!
//! `build.rs` generates the tests, and compiles the programs of the pages into this one. So for
//! `cargo run` and `cargo test`, a test starts itself again in a child process.

#![cfg(unix)]

use std::cell::LazyCell;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{self, Child, Command};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{env, fs, io, thread};

include!(concat!(env!("OUT_DIR"), "/pages.rs"));

/// The number of the step that a child process runs.
const STEP: &str = "TUTORIAL_STEP";
/// The ports that the pages name.
const PORTS: [u16; 5] = [3000, 3001, 3002, 3003, 7070];
/// The database that the pages name. A server of the test takes its place.
const DATABASE: &str = "postgres://postgres@127.0.0.1:5544/postgres";
const TIMEOUT: Duration = Duration::from_secs(60);

enum Step {
    /// `cargo run`, with the variables before it. It first kills an earlier run of that command.
    Run(&'static str, fn() -> zctor::Result<()>),
    Test(fn()),
    Shell(&'static str),
    /// Ctrl-C for the program that was started last.
    Interrupt,
    /// The sudden end of the program that was started last.
    Kill,
    /// A look at the output of the program that was started last.
    Read,
}

/// Returns the address that a child process uses instead of one in a page.
fn address(written: &str) -> String {
    env::var(written).unwrap_or_else(|_| written.to_owned())
}

/// A free address for each address in the pages, so that tests can run concurrently.
struct Addresses([(String, String); PORTS.len()]);

impl Addresses {
    fn new() -> Self {
        Addresses(PORTS.map(|port| {
            let free = zctor_rig::free_port();
            (format!("127.0.0.1:{port}"), format!("127.0.0.1:{free}"))
        }))
    }

    fn replace(&self, text: &str) -> String {
        let mut parts = text.split("127.0.0.1:");
        let mut replaced = parts.next().unwrap().to_owned();
        for part in parts {
            let part = format!("127.0.0.1:{part}");
            replaced += &match self.0.iter().find(|(old, _)| part.starts_with(old)) {
                Some((old, free)) => part.replacen(old, free, 1),
                None if part.starts_with("127.0.0.1:…") => part,
                None => panic!("add the port of {part} to PORTS"),
            };
        }
        replaced
    }
}

/// A child process, with the lines of its stdout and stderr.
struct Program {
    child: Child,
    lines: Receiver<String>,
}

impl Program {
    fn start(mut command: Command) -> Self {
        let (reader, writer) = io::pipe().unwrap();
        command.stdout(writer.try_clone().unwrap()).stderr(writer);
        let child = command.spawn().unwrap();
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            let mut lines = BufReader::new(reader).lines().map_while(Result::ok);
            lines.try_for_each(|line| sender.send(line))
        });
        Program { child, lines }
    }

    /// Waits for these lines, in their order. Other lines may come between them.
    fn expect(&self, shown: &[String], place: &str) {
        let mut output = String::new();
        for pattern in shown {
            loop {
                let Ok(line) = self.lines.recv_timeout(TIMEOUT) else {
                    panic!("{place}: `{pattern}` is not in the output:\n{output}");
                };
                output += &format!("{line}\n");
                if fits(pattern, &line) {
                    break;
                }
            }
        }
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        _ = self.child.kill();
        _ = self.child.wait();
    }
}

/// Compares a line of a page with a line of output, without the numbers of actors.
fn fits(pattern: &str, line: &str) -> bool {
    let without_numbers = |text: &str| {
        let mut parts = text.split('#');
        let start = parts.next().unwrap().to_owned();
        parts.fold(start, |all, part| {
            all + "#" + part.trim_start_matches(char::is_numeric)
        })
    };
    matches(&without_numbers(pattern), &without_numbers(line))
}

/// Compares a line with a pattern in which `…` stands for any text.
fn matches(pattern: &str, line: &str) -> bool {
    let Some((start, pattern)) = pattern.split_once('…') else {
        return pattern == line;
    };
    let Some(line) = line.strip_prefix(start) else {
        return false;
    };
    let mut ends = (0..=line.len()).filter_map(|at| line.get(at..));
    ends.any(|end| matches(pattern, end))
}

fn shell(command: &str, shown: &[String], place: &str) {
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).env("no_proxy", "*");
    let output = shell.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    let same = text.lines().count() == shown.len()
        && text
            .lines()
            .zip(shown)
            .all(|(line, pattern)| fits(pattern, line));
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(same, "{place}: `{command}` printed:\n{text}{errors}");
}

/// Runs a step of a page in the child process.
fn run(step: &Step) {
    match step {
        Step::Run(_, main) => {
            if let Err(error) = main() {
                eprintln!("Error: {error:?}");
                process::exit(1);
            }
        }
        Step::Test(test) => test(),
        _ => unreachable!("only programs run in a child process"),
    }
}

/// Follows a page. Each step comes with its position in the page, and with the output shown there.
fn follow(test: &str, steps: &[(&str, Step, &[&str])]) {
    if let Ok(number) = env::var(STEP) {
        return run(&steps[number.parse::<usize>().unwrap()].1);
    }
    let addresses = Addresses::new();
    // The programs keep their stores in the current folder, and each page begins without one.
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
    _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    let database = LazyCell::new(zctor_rig::Server::start);
    let mut programs: Vec<(&str, Program)> = Vec::new();
    for (number, (place, step, shown)) in steps.iter().enumerate() {
        let shown: Vec<_> = shown.iter().map(|line| addresses.replace(line)).collect();
        let mut child = Command::new(env::current_exe().unwrap());
        child.args([test, "--exact", "--ignored", "--nocapture", "--quiet"]);
        child.env(STEP, number.to_string()).current_dir(&folder);
        child.envs(addresses.0.clone());
        match step {
            Step::Run(command, _) => {
                programs.retain(|(earlier, _)| earlier != command);
                for (name, value) in command.split(' ').filter_map(|word| word.split_once('=')) {
                    match value {
                        DATABASE => child.env(name, database.url()),
                        _ => child.env(name, addresses.replace(value)),
                    };
                }
                let program = Program::start(child);
                program.expect(&shown, place);
                programs.push((command, program));
            }
            Step::Test(_) => Program::start(child).expect(&shown, place),
            Step::Shell(command) => shell(&addresses.replace(command), &shown, place),
            Step::Interrupt => {
                let (_, mut program) = programs.pop().expect(place);
                shell(&format!("kill -INT {}", program.child.id()), &[], place);
                program.expect(&shown, place);
                assert!(program.child.wait().unwrap().success(), "{place}");
            }
            Step::Kill => drop(programs.pop().expect(place)),
            Step::Read => programs.last().expect(place).1.expect(&shown, place),
        }
    }
}
