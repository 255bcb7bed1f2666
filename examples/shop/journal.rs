//! The journal of orders: a file with lines such as `accepted 7` and `done 7`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Write};
use std::path::PathBuf;
use std::sync::Arc;

/// The path of the file, which is removed when the last clone is dropped.
#[derive(Clone)]
pub(crate) struct Journal(Arc<TemporaryFile>);

struct TemporaryFile(PathBuf);

impl Drop for TemporaryFile {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.0);
    }
}

/// The file, opened for writing.
pub(crate) struct JournalWriter(File);

impl JournalWriter {
    pub(crate) fn write(&mut self, what: &str, order: u64) -> io::Result<()> {
        // A single write for each line, so that a crash leaves no partial line.
        self.0.write_all(format!("{what} {order}\n").as_bytes())
    }
}

/// The state of all orders.
#[derive(Default)]
pub(crate) struct Account {
    accepted: BTreeSet<u64>,
    /// The number of times that each order was finished.
    done: BTreeMap<u64, u32>,
    /// The orders that are accepted and not done.
    open: BTreeSet<u64>,
    accepted_twice: usize,
}

impl Journal {
    pub(crate) fn temporary() -> io::Result<Journal> {
        let name = format!("zctor-shop-{}.journal", std::process::id());
        let path = std::env::temp_dir().join(name);
        File::create(&path)?;
        Ok(Journal(Arc::new(TemporaryFile(path))))
    }

    pub(crate) fn writer(&self) -> io::Result<JournalWriter> {
        let file = OpenOptions::new().append(true).open(&self.0.0)?;
        Ok(JournalWriter(file))
    }

    pub(crate) fn account(&self) -> io::Result<Account> {
        let mut account = Account::default();
        for line in BufReader::new(File::open(&self.0.0)?).lines() {
            let line = line?;
            let Some((what, Ok(order))) = line.split_once(' ').map(|(what, n)| (what, n.parse()))
            else {
                return Err(io::Error::other(format!("the journal has a line `{line}`")));
            };
            match what {
                "accepted" if !account.is_accepted(order) => account.accept(order),
                "accepted" => account.accepted_twice += 1,
                _ => account.finish(order),
            }
        }
        Ok(account)
    }
}

impl Account {
    pub(crate) fn accepted(&self) -> u64 {
        self.accepted.len() as u64
    }

    pub(crate) fn is_accepted(&self, order: u64) -> bool {
        self.accepted.contains(&order)
    }

    pub(crate) fn is_done(&self, order: u64) -> bool {
        self.done.contains_key(&order)
    }

    pub(crate) fn accept(&mut self, order: u64) {
        self.accepted.insert(order);
        if !self.is_done(order) {
            self.open.insert(order);
        }
    }

    pub(crate) fn finish(&mut self, order: u64) {
        *self.done.entry(order).or_default() += 1;
        self.open.remove(&order);
    }

    pub(crate) fn done(&self) -> u64 {
        self.done.len() as u64
    }

    pub(crate) fn open(&self) -> impl Iterator<Item = u64> {
        self.open.iter().copied()
    }

    fn lost(&self) -> usize {
        self.open().count()
    }

    fn doubled(&self) -> usize {
        self.done.values().filter(|times| **times > 1).count() + self.accepted_twice
    }

    pub(crate) fn is_balanced(&self) -> bool {
        self.lost() == 0 && self.doubled() == 0
    }
}

impl fmt::Display for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (accepted, done) = (self.accepted.len(), self.done.len());
        let (lost, doubled) = (self.lost(), self.doubled());
        write!(
            f,
            "account: {accepted} accepted, {done} done, {lost} lost, {doubled} doubled"
        )
    }
}
