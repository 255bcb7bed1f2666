//! Writes a file of minutes and values for each series, which `plots.gp` turns into `soak.svg`.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use zctor_rig::bank::Node;
use zctor_rig::run;

use super::growth::Series;
use super::samples::Sample;

pub struct Report {
    folder: PathBuf,
    series: Series,
}

impl Report {
    /// Replaces the report of the last run.
    pub fn create() -> Report {
        let gnuplot = Command::new("gnuplot").arg("--version").output();
        gnuplot.expect("the soak needs gnuplot (Debian: gnuplot-nox)");
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("soak");
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("plots.gp"), include_str!("plots.gp")).unwrap();
        println!("the plots will be in {}", folder.join("soak.svg").display());
        let series = Series::new();
        Report { folder, series }
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    pub fn series(&self) -> &Series {
        &self.series
    }

    pub fn add_action(&self, time: Duration, action: &str, duration: Duration) {
        println!("minute {:.1}: {action}, for {duration:.1?}", minutes(time));
        self.append("actions", time, action);
    }

    pub fn add_sample(&mut self, time: Duration, period: usize, sample: Sample) {
        for (name, value) in sample {
            self.append(&name, time, &format!("{value:.3}"));
            self.series.entry(name).or_default().push((period, value));
        }
    }

    pub fn plot(&self) {
        run(Command::new("gnuplot")
            .current_dir(&self.folder)
            .arg("plots.gp"));
    }

    fn append(&self, name: &str, time: Duration, value: &str) {
        let file = File::options()
            .create(true)
            .append(true)
            .open(self.folder.join(name));
        writeln!(file.unwrap(), "{:.2} {value}", minutes(time)).unwrap();
    }
}

/// Prints the first line of each inspector that has a problem.
pub fn print_problems(nodes: &[Node]) {
    for node in nodes {
        let health: serde_json::Value = serde_json::from_str(node.health().body()).unwrap();
        if health["severity"] != "ok" {
            println!("  {} says {}", node.name(), health["text"]);
        }
    }
}

fn minutes(time: Duration) -> f64 {
    time.as_secs_f64() / 60.0
}
