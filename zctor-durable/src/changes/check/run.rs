//! The steps of a check: the tables and the states of each enum, and then all waiting messages and dead letters.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::Arc;
use std::time::{Duration, Instant};

use zctor::System;
use zctor::extend::guard::plain;

use super::messages;
use super::program::{Enums, Program, Role};
use super::report::{CheckReport, Coverage, EnumReport, SHOWN_KEYS, counted};
use super::views::{Readable, Shared, ViewCheck};
use crate::backend::location::Location;
use crate::backend::lookup::start_of_kind;
use crate::backend::page::PagedState;
use crate::backend::pages::{PAGE_ROWS, Pages};
#[cfg(feature = "postgres")]
use crate::backend::postgres::Postgres;
use crate::backend::records::Address;
use crate::backend::sqlite::Sqlite;
use crate::backend::table::difference::plan;
use crate::backend::table::layout::Table;
use crate::backend::table::rename;
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::changes::sample::record::Checker;
use crate::rows::tables::Tables;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// A page of dead letters has no limit in bytes.
const PAGE_LETTERS: usize = 64;

pub(crate) async fn run(system: System, program: Arc<Program>) -> Result<CheckReport, StoreError> {
    let mut enums = program.take();
    if enums.is_empty() {
        return Err(StoreError::configuration(
            "the start function has started no enum; start each one on the store that `Store::check` passes, and await it",
        ));
    }
    let mut check = Check {
        pages: Arc::clone(&program.pages),
        report: CheckReport::new(),
        shown_at: system.now(),
        system,
    };
    for (kind, started) in &mut enums {
        check.report.of(kind).name = started.name.to_owned();
        match &mut started.role {
            Role::Actors {
                checker,
                tables,
                version,
                ..
            } => {
                let views = check.tables(kind, tables).await?;
                check.states(kind, checker, tables, views).await?;
                note_upgrade(check.report.of(kind), *version);
            }
            Role::Worker(_) => {}
            Role::Client => check.report.of(kind).coverage = Coverage::Foreign,
        }
    }
    for kind in check.pages.kinds().await? {
        if !enums.contains_key(&kind) {
            check.not_started(&kind).await?;
        }
        check.messages(&kind, &mut enums).await?;
    }
    check.dead_letters(&mut enums).await?;
    Ok(check.report)
}

pub(crate) async fn open(
    system: &System,
    location: Location,
) -> Result<Arc<dyn Pages>, StoreError> {
    match location {
        Location::File(path) => {
            let owned = system.clone();
            let opened = system.spawn_blocking(move || Sqlite::for_pages(owned, &path));
            let opened = opened.await.map_err(|error| {
                StoreError::unavailable("the store was not opened").caused_by(error)
            })?;
            Ok(Arc::new(opened?))
        }
        #[cfg(feature = "postgres")]
        Location::Postgres(target) => Ok(Arc::new(Postgres::for_pages(system, target).await?)),
    }
}

struct Check {
    system: System,
    pages: Arc<dyn Pages>,
    report: CheckReport,
    shown_at: Instant,
}

impl Check {
    async fn tables(
        &mut self,
        kind: &Arc<str>,
        tables: &Tables,
    ) -> Result<Vec<ViewCheck>, StoreError> {
        let mut views = Vec::new();
        for table in tables.all() {
            let has_columns = self.table(kind, table).await?;
            if table.view.is_some() {
                views.push(ViewCheck::new(views.len(), Arc::clone(table), has_columns));
            }
        }
        Ok(views)
    }

    /// Returns true if the program can read the table as it is.
    async fn table(&mut self, kind: &Arc<str>, table: &Arc<Table>) -> Result<bool, StoreError> {
        let existing = self.pages.existing(Arc::clone(table)).await?;
        let report = self.report.of(kind);
        let name = &table.name;
        let Some(existing) = existing else {
            report
                .notes
                .push(format!("the start must create the table `{name}`"));
            return Ok(false);
        };
        let additions = match plan(table, &existing) {
            Ok(additions) => additions,
            Err(refusal) => {
                report.refusals.push(refusal);
                return Ok(false);
            }
        };
        for column in table.names(&additions.columns) {
            report.notes.push(format!(
                "the start must add the column `{column}` to the table `{name}`"
            ));
        }
        if !additions.indexes.is_empty() {
            report
                .notes
                .push(format!("the start must add an index to the table `{name}`"));
        }
        for rename in rename::of_this_start(table, &existing) {
            report.notes.push(format!(
                "the column `{}` of the table `{name}` seems renamed to `{}`, for which the earlier rows would \
                 read `None`; if so, keep the former name",
                rename.from.name, rename.to.name
            ));
        }
        Ok(additions.columns.is_empty())
    }

    async fn states(
        &mut self,
        kind: &Arc<str>,
        checker: &mut Checker,
        tables: &Tables,
        mut views: Vec<ViewCheck>,
    ) -> Result<(), StoreError> {
        let mut appended = Vec::from_iter(tables.all().filter(|table| table.view.is_none()));
        let mut next = Some(String::new());
        while let Some(from) = next {
            let from = Address::new(Arc::clone(kind), from);
            let page = self.pages.state_page(from, PAGE_ROWS).await?;
            next = page.next_key();
            let report = self.report.of(kind);
            let readable = decode(kind, page.rows, checker, report);
            appended.retain(|table| !note_large_key(report, table, &readable));
            let mut shared = Shared {
                system: &self.system,
                pages: &*self.pages,
                checker,
                report,
            };
            for view in &mut views {
                view.check(&mut shared, &readable).await?;
            }
            self.show_progress(kind);
        }
        for view in views {
            view.finish(self.report.of(kind));
        }
        Ok(())
    }

    /// Reads only a few keys, because the states may be another service's.
    async fn not_started(&mut self, kind: &Arc<str>) -> Result<(), StoreError> {
        let address = |key: &str| Address::new(Arc::clone(kind), key);
        let page = self.pages.state_page(address(""), SHOWN_KEYS).await?;
        let keys = page.rows.iter().map(|row| address(&row.key).to_string());
        self.report.of(kind).coverage = Coverage::NotStarted(keys.collect());
        Ok(())
    }

    /// The enums are not `Sync`, so only a mutable borrow keeps the future `Send`.
    async fn messages(&mut self, kind: &Arc<str>, enums: &mut Enums) -> Result<(), StoreError> {
        let mut next = Some(start_of_kind(Arc::clone(kind)));
        while let Some(after) = next {
            let page = self.pages.bodies(after).await?;
            next = page.continues_after().map(|last| last.slot.clone());
            for message in page.rows {
                messages::check(enums, &message.slot.0, &message.body, &mut self.report);
            }
            self.show_progress(kind);
        }
        Ok(())
    }

    /// Adds only notes, because a letter may be dead for the very reason that no release can read it.
    async fn dead_letters(&mut self, enums: &mut Enums) -> Result<(), StoreError> {
        let mut unreadable = BTreeMap::new();
        let mut next = Some(MessageId::MIN);
        while let Some(from) = next {
            let page = self.pages.letter_page(from, PAGE_LETTERS).await?;
            next = page
                .get(PAGE_LETTERS - 1)
                .map(|last| last.message.id.next());
            for letter in page.iter().map(|letter| &letter.message) {
                if let Some(error) = messages::letter_error(enums, letter) {
                    let of_kind = unreadable.entry(Arc::clone(&letter.lane.to.kind));
                    let (count, _) = of_kind.or_insert((0, error));
                    *count += 1;
                }
            }
        }
        for (kind, (count, first)) in unreadable {
            self.report.of(&kind).notes.push(format!(
                "this program cannot read {}, so retry or discard them before the rollout; the oldest is {}",
                counted(count, "dead letter"),
                plain(&first)
            ));
        }
        Ok(())
    }

    /// Writes to stderr, because the log shows only warnings by default.
    fn show_progress(&mut self, kind: &Arc<str>) {
        let now = self.system.now();
        if now >= self.shown_at + PROGRESS_INTERVAL {
            self.shown_at = now;
            let _ = writeln!(
                std::io::stderr(),
                "checking {} so far",
                self.report.of(kind).totals()
            );
        }
    }
}

fn decode(
    kind: &Arc<str>,
    rows: Vec<PagedState>,
    checker: &mut Checker,
    report: &mut EnumReport,
) -> Vec<Readable> {
    let mut readable = Vec::new();
    for PagedState {
        key, state, stamp, ..
    } in rows
    {
        report.states += 1;
        if let Ok(state) = &state {
            report.count_version(state.version);
        }
        let address = Address::new(Arc::clone(kind), key);
        match checker.decode(&address.key, state) {
            Ok((state, kept)) => {
                kept.iter().for_each(|kept| report.kept.add(kept));
                readable.push(Readable {
                    address,
                    state,
                    stamp,
                });
            }
            Err(mismatch) => report.add_mismatch(&address, mismatch),
        }
    }
    readable
}

/// Returns true if a table of appended rows is too narrow for one of these keys. That is only a note, because the
/// key may never append a row.
fn note_large_key(report: &mut EnumReport, table: &Table, states: &[Readable]) -> bool {
    let mut addresses = states.iter().map(|readable| &readable.address);
    let Some(large) = addresses.find(|address| table.is_too_narrow_for(&address.key)) else {
        return false;
    };
    report.notes.push(format!(
        "keys such as {large} cannot append to the table `{}`: {}",
        table.name,
        table.too_large()
    ));
    true
}

fn note_upgrade(report: &mut EnumReport, version: u32) {
    if report.has_version_below(version) {
        report.notes.push(format!(
            "this program writes version {version}, which a release with a lower version cannot read"
        ));
    }
}
