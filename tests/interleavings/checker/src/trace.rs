//! Prints the steps of a run, and the notes of its scenario between them.

use std::backtrace::Backtrace;

use crate::world::{Site, with};

/// The number of zctor's functions that a line names, from the innermost one.
const CALLERS: usize = 3;

#[derive(Default)]
pub(crate) struct Trace {
    /// A spin loop prints its step once.
    last_line: String,
}

impl Trace {
    /// Prints a step as `thread  module  function < caller < caller (file:line)`.
    pub(crate) fn step(&mut self, thread: &str, site: Site) {
        let stack = Backtrace::force_capture().to_string();
        let frames = stack
            .lines()
            .filter_map(|line| Some(line.split_once(": ")?.1));
        let ours = Vec::from_iter(
            frames
                .filter_map(path_in_zctor)
                .filter(|path| !path.iter().take(2).any(|module| *module == "util"))
                .take(CALLERS),
        );
        let Some(innermost) = ours.first() else {
            return;
        };
        let functions = Vec::from_iter(
            ours.iter()
                .map(|path| path[path.len().saturating_sub(2)..].join("::")),
        );
        let file = site
            .file()
            .rsplit_once("vendor/")
            .map_or(site.file(), |(_, file)| file);
        let line = format!(
            "{thread:18} {:10} {} ({file}:{})",
            innermost[0],
            functions.join(" < "),
            site.line()
        );
        if line != self.last_line {
            println!("{line}");
            self.last_line = line;
        }
    }
}

/// Returns the path of a function of zctor, without generic arguments and closures. Only a layer's path has its crate.
fn path_in_zctor(symbol: &str) -> Option<Vec<&str>> {
    // A method of a trait is `<Type as Trait>::method`.
    let symbol = symbol.trim_start_matches('<');
    let (name, path) = symbol
        .split_once("::")
        .filter(|(name, _)| name.starts_with("zctor"))?;
    let owner = path.split(['<', '>', ' ']).next()?;
    let method = path.rsplit_once(">::").map(|(_, method)| method);
    let layer = name.strip_prefix("zctor_").filter(|it| *it != "runtime");
    let parts = layer
        .into_iter()
        .chain(owner.split("::"))
        .chain(method.into_iter().flat_map(|it| it.split("::")));
    Some(
        parts
            .filter(|it| !it.is_empty() && !it.starts_with('{'))
            .collect(),
    )
}

/// Prints what the current thread does in the scenario, if the run is traced.
pub fn note(what: impl FnOnce() -> String) {
    if let Some(thread) = with(|world| {
        world
            .trace
            .is_some()
            .then(|| world.current_thread().name.clone())
    }) {
        println!("{thread:18} -- {}", what());
    }
}
