//! A worker that writes each attempt to a file, which outlasts a kill.

use std::fs::File;
use std::io::Write;
use std::path::PathBuf;
use std::sync::{Arc, RwLock};

use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_rig::Folder;

#[actor(durable, worker)]
pub enum Printer {
    Print(u32),
    /// Prints, and then blocks a thread while the `gate` is locked.
    Jam(u32),
    #[reply((), error = String)]
    Decline,
}

#[derive(Clone)]
pub struct PrinterState {
    pub file: PathBuf,
    pub gate: Arc<RwLock<()>>,
}

impl PrinterState {
    pub fn in_folder(folder: &Folder) -> PrinterState {
        let (file, gate) = (folder.write("attempts", "").into(), Arc::default());
        PrinterState { file, gate }
    }

    /// Returns the number and the message ID of each attempt, sorted.
    pub fn attempts(&self) -> Vec<(u32, String)> {
        let text = std::fs::read_to_string(&self.file).unwrap();
        let lines = text.lines().filter_map(|line| line.split_once(' '));
        let mut all =
            Vec::from_iter(lines.map(|(number, id)| (number.parse().unwrap(), id.to_owned())));
        all.sort();
        all
    }

    pub fn numbers(&self) -> Vec<u32> {
        self.attempts()
            .into_iter()
            .map(|(number, _)| number)
            .collect()
    }

    fn note(&self, number: u32, ctx: &mut Context<Printer>) {
        let line = format!("{number} {}\n", ctx.message_id().unwrap());
        let mut file = File::options().append(true).open(&self.file).unwrap();
        file.write_all(line.as_bytes()).unwrap();
    }
}

#[handlers]
impl PrinterActor for PrinterState {
    fn print(&self, number: u32, ctx: &mut Context<Printer>) {
        self.note(number, ctx);
    }

    fn decline(&self) -> Result<(), String> {
        Err("no paper".to_owned())
    }

    async fn jam(&self, number: u32, ctx: &mut Context<Printer>) {
        self.note(number, ctx);
        let gate = Arc::clone(&self.gate);
        ctx.system()
            .spawn_blocking(move || drop(gate.read()))
            .await
            .unwrap();
    }
}
