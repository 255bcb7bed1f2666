//! The cost of many idle groups: three processes, each with one replica of every group.
//!
//! This process starts the three nodes, and reads their use of the machine from `/proc`.

mod node;
mod process;

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::{Parser, value_parser};

use crate::process::{Process, Usage};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const NODES: [&str; 3] = ["a", "b", "c"];
const COLUMNS: &str = "| groups | first start, s | restart, s | open files | memory, MiB \
    | disk, MiB | requests/s | processor, % of a core | elections |";

/// Measures three nodes with many idle groups. It needs Linux, and `ulimit -n` above four times
/// the number of groups
#[derive(Parser)]
struct Options {
    /// The numbers of groups, a row for each
    #[arg(long, value_delimiter = ',', default_value = "100,1000", value_parser = value_parser!(u32).range(1..))]
    groups: Vec<u32>,
    /// The length of the idle measurement
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u64).range(1..))]
    seconds: u64,
    /// The election timeout, which is ten heartbeats
    #[arg(long, value_name = "MS", default_value_t = 1000)]
    election_timeout: u64,
    /// The time after which a start is given up
    #[arg(long, value_name = "SECONDS", default_value_t = 120)]
    patience: u64,
    /// A directory on the disk to measure [default: that of this program]
    #[arg(long)]
    data: Option<PathBuf>,
    /// Runs as the node of this name
    #[arg(long, hide = true)]
    node: Option<String>,
    #[arg(long, hide = true)]
    seed: Option<String>,
}

fn main() -> ExitCode {
    let options = Options::parse();
    let result = match &options.node {
        Some(name) => node::run(name, &options),
        None => measure_all(&options),
    };
    if let Err(error) = result {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn measure_all(options: &Options) -> Result<()> {
    // Not the temporary directory, which may be in memory.
    let name = format!("groups-data-{}", std::process::id());
    let folder = match &options.data {
        Some(data) => data.join(name),
        None => std::env::current_exe()?.with_file_name(name),
    };
    println!("{COLUMNS}\n|{}", "---:|".repeat(9));
    for &groups in &options.groups {
        let row = measure(options, groups, &folder);
        fs::remove_dir_all(&folder).ok();
        println!("| {groups} | {} |", row?);
    }
    println!(
        "\nA start ends when each node has had a command committed in each group. The other figures \
         are the mean of one node while the groups are idle, except the elections of all groups."
    );
    Ok(())
}

/// Returns the cells of a row.
fn measure(options: &Options, groups: u32, folder: &Path) -> Result<String> {
    let (mut nodes, first_start) = start(options, groups, folder)?;
    // The last commands reach all followers.
    sleep(Duration::from_millis(options.election_timeout) * 2);
    let (before, begun) = (total(&mut nodes)?, Instant::now());
    sleep(Duration::from_secs(options.seconds));
    let (after, seconds) = (total(&mut nodes)?, begun.elapsed().as_secs_f64());
    let disk = disk_bytes(folder)?;
    drop(nodes);
    let (_, restart) = start(options, groups, folder)?;

    let mean = |total: u64| total as f64 / NODES.len() as f64;
    let mebibytes = |total| mean(total) / f64::from(1 << 20);
    Ok(format!(
        "{:.1} | {:.1} | {:.0} | {:.0} | {:.0} | {:.0} | {:.0} | {:.0}",
        first_start.as_secs_f64(),
        restart.as_secs_f64(),
        mean(after.open_files),
        mebibytes(after.memory_bytes),
        mebibytes(disk),
        mean(after.requests - before.requests) / seconds,
        // A tick is a hundredth of a second.
        mean(after.processor_ticks - before.processor_ticks) / seconds,
        mean(after.terms - before.terms),
    ))
}

fn start(options: &Options, groups: u32, folder: &Path) -> Result<(Vec<Process>, Duration)> {
    let begun = Instant::now();
    let (mut nodes, mut seed) = (Vec::new(), None);
    for name in NODES {
        let mut node = Process::start(name, seed.as_deref(), options, groups, folder)?;
        seed.get_or_insert(node.read_line()?);
        nodes.push(node);
    }
    for node in &mut nodes {
        node.read_line()?;
    }
    Ok((nodes, begun.elapsed()))
}

fn total(nodes: &mut [Process]) -> Result<Usage> {
    let mut total = Usage::default();
    for node in nodes {
        node.add_usage(&mut total)?;
    }
    Ok(total)
}

fn disk_bytes(path: &Path) -> Result<u64> {
    let metadata = fs::metadata(path)?;
    let mut bytes = std::os::unix::fs::MetadataExt::blocks(&metadata) * 512;
    if metadata.is_dir() {
        for entry in fs::read_dir(path)? {
            bytes += disk_bytes(&entry?.path())?;
        }
    }
    Ok(bytes)
}
