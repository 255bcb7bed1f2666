//! [`KeptFields`]: the stored fields that the program would keep without reading them.

use std::collections::BTreeMap;
use std::fmt;

use zctor::extend::guard::plain;

use crate::format::json::{Kept, Risk};

const SHOWN: usize = 100;

/// The number of states with each field, and its worst risk in any of them.
#[derive(Clone, Debug, Default)]
pub(super) struct KeptFields {
    fields: BTreeMap<String, (u64, Risk)>,
    has_more: bool,
}

impl KeptFields {
    pub(super) fn add(&mut self, kept: &Kept) {
        for (path, risk) in kept.fields() {
            if self.fields.len() >= SHOWN && !self.fields.contains_key(&path) {
                self.has_more = true;
                continue;
            }
            let (states, worst) = self.fields.entry(path).or_insert((0, risk));
            (*states, *worst) = (*states + 1, risk.max(*worst));
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }
}

impl fmt::Display for KeptFields {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return Ok(());
        }
        writeln!(
            f,
            "  note: this program keeps these stored fields, but neither reads nor updates them"
        )?;
        for (path, (states, risk)) in &self.fields {
            let risk = match risk {
                Risk::Stale => "",
                Risk::Misplaced => {
                    "; it is wrong or lost if a command replaces or moves the value around it"
                }
                Risk::RefusedInVariant => {
                    "; in an untagged or flattened enum, it can refuse a command that changes the variant"
                }
                Risk::RefusedInList => "; it can refuse a command that changes the list",
            };
            let plural = if *states == 1 { "" } else { "s" };
            writeln!(f, "    `{}`: {states} state{plural}{risk}", plain(path))?;
        }
        if self.has_more {
            writeln!(f, "    and more")?;
        }
        if self
            .fields
            .values()
            .any(|(_, risk)| *risk == Risk::Misplaced)
        {
            writeln!(
                f,
                "    this check cannot see `skip_serializing_if`; if that would omit the struct around a field, the \
                 command is refused"
            )?;
        }
        writeln!(
            f,
            "    help: if you have renamed one of them, keep its stored name with `#[serde(rename = \"…\")]`"
        )
    }
}
