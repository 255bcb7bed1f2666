//! The process of one node, as the measurement sees it.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::{env, fs};

use crate::{Options, Result};

pub struct Process {
    child: Child,
    output: BufReader<ChildStdout>,
}

/// The figures of some nodes. The last three count from the start.
#[derive(Default)]
pub struct Usage {
    pub open_files: u64,
    pub memory_bytes: u64,
    pub processor_ticks: u64,
    pub requests: u64,
    pub terms: u64,
}

/// Adds the numbers at some places among the words of `text`.
fn sum(text: &str, places: &[usize]) -> Result<u64> {
    let words: Vec<_> = text.split_whitespace().collect();
    let number = |place: &usize| words.get(*place)?.parse::<u64>().ok();
    let total: Option<u64> = places.iter().map(number).sum();
    Ok(total.ok_or_else(|| format!("cannot read the figures in {text:?}"))?)
}

impl Process {
    pub fn start(
        name: &str,
        seed: Option<&str>,
        options: &Options,
        groups: u32,
        folder: &Path,
    ) -> Result<Process> {
        let mut child = Command::new(env::current_exe()?)
            .args([
                format!("--node={name}"),
                format!("--groups={groups}"),
                format!("--election-timeout={}", options.election_timeout),
                format!("--patience={}", options.patience),
            ])
            .args(seed.map(|it| format!("--seed={it}")))
            .arg("--data")
            .arg(folder.join(name))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let output = BufReader::new(child.stdout.take().ok_or("a node has no output")?);
        Ok(Process { child, output })
    }

    pub fn read_line(&mut self) -> Result<String> {
        let mut line = String::new();
        match self.output.read_line(&mut line)? {
            0 => Err("a node has ended".into()),
            _ => Ok(line.trim_end().to_owned()),
        }
    }

    pub fn add_usage(&mut self, total: &mut Usage) -> Result<()> {
        writeln!(self.child.stdin.as_mut().ok_or("a node has no input")?)?;
        let counts = self.read_line()?;
        total.requests += sum(&counts, &[0])?;
        total.terms += sum(&counts, &[1])?;

        let proc = Path::new("/proc").join(self.child.id().to_string());
        total.open_files += fs::read_dir(proc.join("fd"))?.count() as u64;
        let status = fs::read_to_string(proc.join("status"))?;
        let resident = status.split_once("VmRSS:").map_or("", |it| it.1);
        total.memory_bytes += sum(resident, &[0])? << 10;
        // `utime` and `stime`, counted from the end of the program's name.
        let stat = fs::read_to_string(proc.join("stat"))?;
        total.processor_ticks += sum(stat.rsplit(')').next().unwrap_or(""), &[11, 12])?;
        Ok(())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}
