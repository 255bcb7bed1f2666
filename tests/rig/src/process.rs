//! Processes that do not outlive the test process.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use crate::cleanup::Cleanup;
use crate::folder::Folder;
use crate::{patience, wait_for};

/// The time that a process gets for its last signal, before its group is killed.
const GRACE_SECONDS: u64 = 20;

/// Runs a tool, and returns its stdout. Panics if it fails. There is no timeout, because a compiler or a
/// large SQL script can take any time, so use [`succeeds`] for a program under test.
pub fn run(command: &mut Command) -> String {
    let output = command.output();
    let output = output.unwrap_or_else(|error| cannot_start(command, &error));
    stdout_of_success(command, output)
}

/// Runs a program under test, and returns its stdout. Panics if it fails, or if it [hangs](output_of).
#[track_caller]
pub fn succeeds(command: &mut Command) -> String {
    let output = output_of(command);
    stdout_of_success(command, output)
}

/// Runs a program under test until it exits. After [`patience`], kills the program and panics with its
/// output, and with the stacks of its threads if gdb is installed.
#[track_caller]
pub fn output_of(command: &mut Command) -> Output {
    output_within(patience(), command)
}

#[track_caller]
fn output_within(timeout: Duration, command: &mut Command) -> Output {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = command.stdin(Stdio::null()).spawn();
    let child = child.unwrap_or_else(|error| cannot_start(command, &error));
    let (id, (sender, exited)) = (child.id().to_string(), mpsc::channel());
    thread::spawn(move || sender.send(child.wait_with_output().unwrap()));
    if let Ok(output) = exited.recv_timeout(timeout) {
        return output;
    }
    let mut gdb = Command::new("timeout");
    gdb.args(["--signal=KILL", "60", "gdb", "-nx"]);
    gdb.args(["-batch", "-ex", "thread apply all backtrace", "-p", &id]);
    let stacks = gdb.output().map(|gdb| text_of(&gdb)).unwrap_or_default();
    kill("KILL", &id);
    // A child of the program may keep the pipes open.
    let output = exited.recv_timeout(Duration::from_secs(GRACE_SECONDS));
    let output = output.as_ref().map(text_of).unwrap_or_default();
    panic!("{command:?} has not exited within {timeout:?}:\n{output}{stacks}")
}

#[track_caller]
fn stdout_of_success(command: &Command, output: Output) -> String {
    assert!(output.status.success(), "{command:?}: {}", text_of(&output));
    String::from_utf8(output.stdout).unwrap()
}

fn text_of(output: &Output) -> String {
    String::from_utf8_lossy(&[&*output.stderr, &*output.stdout].concat()).into_owned()
}

fn cannot_start(command: &Command, error: &io::Error) -> ! {
    let hint = match error.kind() {
        ErrorKind::PermissionDenied => {
            "; under root a server runs as `postgres` or `nobody`, so let that user read each \
             folder of this path"
        }
        _ => "",
    };
    panic!("cannot start {:?}: {error}{hint}", command.get_program())
}

/// The leader of a process group, which writes to the file `log` of its folder.
pub(crate) struct Process {
    child: Child,
    cleanup: Cleanup,
    last_signal: &'static str,
}

impl Process {
    /// Starts a process that `last_signal` ends. A shell starts a background job with QUIT ignored,
    /// so that signal ends only a program that has a handler for it.
    pub(crate) fn spawn(mut command: Command, folder: &Folder, last_signal: &'static str) -> Self {
        let path = folder.path().join("log");
        let log = File::options().create(true).append(true).open(path);
        let log = log.unwrap();
        command.stdin(Stdio::null()).process_group(0);
        command.stdout(log.try_clone().unwrap()).stderr(log);
        let mut cleanup = Cleanup::new(&format!(
            "kill -s {last_signal} $target; for second in $(seq {GRACE_SECONDS}); do \
             kill -s 0 $target || break; sleep 1; done; kill -s KILL -- -$target"
        ));
        let child = command.spawn();
        let child = child.unwrap_or_else(|error| cannot_start(&command, &error));
        cleanup.arm(&child.id().to_string());
        Process {
            child,
            cleanup,
            last_signal,
        }
    }

    /// Starts a process and waits for it. Returns None if it exits before it is ready.
    pub(crate) fn start(
        command: Command,
        folder: &Folder,
        last_signal: &'static str,
        is_ready: impl Fn() -> bool,
    ) -> Option<Self> {
        let mut process = Process::spawn(command, folder, last_signal);
        let has_started = wait_for("a server has started", || match process.exit_status() {
            Some(_) => Ok(false),
            None if is_ready() => Ok(true),
            None => Err(folder.read("log")),
        });
        has_started.then_some(process)
    }

    pub(crate) fn id(&self) -> u32 {
        self.child.id()
    }

    pub(crate) fn exit_status(&mut self) -> Option<ExitStatus> {
        let status = self.child.try_wait().unwrap();
        // Another process may get its ID from now on.
        status.inspect(|_| self.cleanup.cancel())
    }

    pub(crate) fn signal(&mut self, signal: &str) {
        if self.exit_status().is_none() {
            kill(signal, &self.id().to_string());
        }
    }

    /// Sends a signal, and waits for the exit.
    pub(crate) fn end(&mut self, signal: &str) -> ExitStatus {
        self.signal(signal);
        let what = format!("a process exits on SIG{signal}");
        wait_for(&what, || self.exit_status().ok_or("it runs".into()))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal(self.last_signal);
        let begun = Instant::now();
        while self.exit_status().is_none() {
            if begun.elapsed().as_secs() >= GRACE_SECONDS {
                kill("KILL", &format!("-{}", self.id()));
            }
            thread::sleep(Duration::from_millis(5));
        }
    }
}

pub(crate) fn kill(signal: &str, target: &str) {
    let kill = format!("kill -s {signal} -- {target}");
    let _ = Command::new("sh").args(["-c", &kill]).status();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic = r#""sleep" "3600" has not exited within 10ms"#]
    fn program_that_hangs_fails_its_test() {
        output_within(Duration::from_millis(10), Command::new("sleep").arg("3600"));
    }

    #[test]
    #[should_panic = "cause\nreport\n"]
    fn program_that_fails_has_both_outputs_shown() {
        succeeds(Command::new("sh").args(["-c", "echo report; echo cause >&2; exit 1"]));
    }
}
