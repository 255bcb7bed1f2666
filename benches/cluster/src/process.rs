//! A child process that takes commands and answers in lines.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use crate::Result;

/// The longest wait for one line.
const PATIENCE: Duration = Duration::from_secs(30);

/// A running process. Dropping it sends SIGKILL.
pub struct Process {
    child: Child,
    lines: Receiver<(String, Instant)>,
    deadline: Instant,
}

impl Process {
    pub fn start(command: &mut Command, deadline: Instant) -> Result<Process> {
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let output = BufReader::new(child.stdout.take().ok_or("no pipe")?);
        let (sender, lines) = channel();
        std::thread::spawn(move || {
            let mut lines = output.lines().map_while(std::io::Result::ok);
            lines.try_for_each(|line| sender.send((line, Instant::now())))
        });
        Ok(Process {
            child,
            lines,
            deadline,
        })
    }

    pub fn send(&mut self, command: &str) -> Result<()> {
        let input = self.child.stdin.as_mut().ok_or("no pipe")?;
        Ok(input.write_all(format!("{command}\n").as_bytes())?)
    }

    /// Waits for a line that begins with `word`. Returns its rest, and the time of its arrival.
    pub fn expect(&self, word: &str) -> Result<(String, Instant)> {
        let left = self.deadline.saturating_duration_since(Instant::now());
        let line = self.lines.recv_timeout(left.min(PATIENCE));
        let (line, at) = line.map_err(|error| format!("no `{word}`: {error}"))?;
        let rest = line
            .strip_prefix(word)
            .ok_or_else(|| format!("expected `{word}`, found {line:?}"))?;
        Ok((rest.trim().to_owned(), at))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
