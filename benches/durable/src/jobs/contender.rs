//! The queues, their settings, and the ones that the command line selects.

use std::fmt;
use std::path::PathBuf;

use crate::options::Options;

pub const NAMES: [&str; 3] = ["zctor", "graphile", "apalis"];

/// The settings that a part tries for graphile_worker and for apalis-postgres. `--quick` takes the
/// first of each. benches/README.md explains them.
pub type Candidates = [&'static [&'static str]; 2];

pub struct Contender {
    pub name: &'static str,
    pub settings: Option<String>,
    pub program: PathBuf,
}

impl Contender {
    pub fn zctor() -> Contender {
        Contender {
            name: "zctor",
            settings: None,
            program: std::env::current_exe().unwrap(),
        }
    }

    pub fn selected(candidates: Candidates, options: &Options) -> Vec<Contender> {
        let wanted = options.named_or_all(&NAMES);
        let mut all = Vec::from_iter(wanted.contains(&"zctor").then(Contender::zctor));
        let rivals = NAMES.into_iter().skip(1).zip(candidates);
        for (name, candidates) in rivals.filter(|(name, _)| wanted.contains(name)) {
            let Some(program) = std::env::var_os("QUEUES_SERVER") else {
                println!("{name} is not run, because QUEUES_SERVER is not set.");
                continue;
            };
            let candidates = match &options.settings {
                Some(settings) => settings.split_whitespace().collect(),
                None if options.is_quick => candidates[..1].to_vec(),
                None => candidates.to_vec(),
            };
            all.extend(candidates.into_iter().map(|settings| Contender {
                name,
                settings: Some(settings.to_owned()),
                // A server's process starts in another folder.
                program: std::path::absolute(&program).unwrap(),
            }));
        }
        all
    }

    pub fn is_zctor(&self) -> bool {
        self.name == "zctor"
    }

    /// Returns a query that counts the jobs whose completion is not committed.
    pub fn unfinished(&self) -> &'static str {
        match self.name {
            "graphile" => "SELECT count(*) FROM graphile_worker._private_jobs",
            "apalis" => "SELECT count(*) FROM apalis.jobs WHERE status <> 'Done'",
            _ => "SELECT count(*) FROM zctor.zctor_messages",
        }
    }
}

impl fmt::Display for Contender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.settings {
            Some(settings) => write!(f, "{} {settings}", self.name),
            None => f.write_str(self.name),
        }
    }
}
