//! Judges a part that both releases have: its kind, its default and its attributes.

use super::comparison::{BOTH_READ, Comparison, REPEATED_ID, described, is_droppable};
use super::finding::Verdict::{Breaking, OneWay, Safe, TwoSteps, Unchecked};
use super::finding::{Finding, forgetting, way_out};
use super::kinds;
use super::parts::outwards;
use crate::changes::shapes::data::Data;
use crate::changes::shapes::section::{Part, Role, VARIES, escape, name_at};

impl Comparison<'_> {
    pub(super) fn changed_kind(&self, path: &str, old: &Part, new: &Part) -> Finding {
        let change = self.at(
            path,
            format!("has changed from {} to {}", old.kind, new.kind),
        );
        if kinds::may_have_shifted(&old.kind, &new.kind) {
            let effect = "if these number the variants of an enum, a new variant before the last has moved the later ones";
            return Breaking.of(change, effect).help(
                "give each variant its former number; if each has it, accept the change, and use the new number in a later release",
            );
        }
        match kinds::verdict(self.subject.role, &old.kind, &new.kind) {
            Safe => Safe.of(
                change,
                format!("{BOTH_READ}, as long as the values fit {}", old.kind),
            ),
            OneWay if self.has_receipts() && new.kind == "f64" => Breaking
                .of(change, REPEATED_ID)
                .help(way_out(self.subject.role)),
            OneWay => OneWay.of(
                change,
                "the last release may refuse or change the new values",
            ),
            Unchecked => Unchecked.of(
                change,
                "the samples do not show whether each value is read with the same meaning",
            ),
            _ => self.breaking(change),
        }
    }

    pub(super) fn changed_option(&self, path: &str, old: &Part, new: &Part) -> Option<Finding> {
        match (old.is_optional, new.is_optional) {
            (false, true) => Some(
                Safe.of(
                    self.at(path, "has become an `Option`"),
                    format!("{BOTH_READ}, as long as the value is `Some`"),
                )
                .help("the last release cannot read `None`, which a derived `Default` now gives"),
            ),
            (true, false) => Some(self.breaking(self.at(path, "is no longer an `Option`"))),
            _ => None,
        }
    }

    pub(super) fn changed_default(&self, path: &str, old: &Part, new: &Part) -> Option<Finding> {
        let has_f32 = || {
            let mut floats = self.old.shape.iter().filter(|it| it.1.kind == "f32");
            floats.any(|(inner, _)| outwards(inner).any(|it| it == path))
        };
        match (&old.default, &new.default) {
            // A committed file can record an `f32` such as 1.2 as a time.
            (Some(before), Some(_)) if before == VARIES && old.is_unchecked && has_f32() => None,
            (Some(before), Some(after))
                if before != after && !self.only_gains_fields(path, before, after) =>
            {
                let change = self.at(
                    path,
                    format!(
                        "has another default: it was {before}, and {}",
                        described(after)
                    ),
                );
                let effect = format!(
                    "{} that lack the field get another value",
                    self.subject.role.values()
                );
                Some(Breaking.of(change, effect).help(
                    "keep the default, and set the new value where your code creates the field",
                ))
            }
            // `changed_omission` and `changed_option` report these.
            (None, Some(_)) if !old.is_omitted && new.is_omitted => None,
            (None, Some(_)) if !old.is_optional && new.is_optional => None,
            (Some(_), None) if old.is_optional && !new.is_optional => None,
            (None, Some(default)) => Some(Safe.of(
                self.at(
                    path,
                    format!("has a new default, which {}", described(default)),
                ),
                BOTH_READ,
            )),
            (Some(_), None) if old.is_omitted => {
                Some(self.breaking(self.at(path, "has lost its default")))
            }
            (Some(_), None) => Some(self.reads_less(self.at(path, "has lost its default"))),
            _ => None,
        }
    }

    /// Returns true if a default differs only by new fields that have their own defaults.
    fn only_gains_fields(&self, parent: &str, before: &str, after: &str) -> bool {
        let is_new_default = |name: &Data, value: &Data| {
            self.new.shape.iter().any(|(path, part)| {
                path.starts_with(parent)
                    && !self.old.shape.contains_key(path)
                    && name_at(path) == name.as_text().map(escape).as_deref()
                    && part.default == Some(value.to_string())
            })
        };
        Data::parse(after).is_ok_and(|mut after| {
            after.edit(&mut |value| {
                if let Data::Map(entries) = value {
                    entries.retain(|(name, value)| !is_new_default(name, value));
                }
            });
            after.to_string() == before
        })
    }

    pub(super) fn changed_omission(&self, path: &str, old: &Part, new: &Part) -> Option<Finding> {
        if old.is_omitted == new.is_omitted {
            return None;
        }
        let change = self.at(
            path,
            if new.is_omitted {
                "may now be omitted"
            } else {
                "is now always written"
            },
        );
        Some(if new.is_omitted && new.default.is_none() {
            Breaking
                .of(change, "no release can read a value without the field")
                .help("add `#[serde(default)]`")
        } else if old.default.is_none() {
            TwoSteps.of(
                change,
                "give the field its default in one release, and `skip_serializing_if` in the next",
            )
        } else if self.has_receipts() && !old.default.as_deref().is_some_and(is_droppable) {
            Breaking.of(change, REPEATED_ID).help("keep it as it was")
        } else {
            Safe.of(change, BOTH_READ)
        })
    }

    pub(super) fn changed_order(&self, path: &str, old: &Part, new: &Part) -> Option<Finding> {
        let effect = match self.subject.role {
            Role::Key => self.lost(),
            _ if self.has_receipts() && !self.old.is_query => REPEATED_ID.to_owned(),
            _ => return None,
        };
        let (change, help) = match (old.is_unordered, new.is_unordered) {
            (false, true) => ("now has a random order", "use a `BTreeSet`"),
            (true, false) => (
                "no longer has a random order",
                "accept the change, because the last release has that fault even alone",
            ),
            _ => return None,
        };
        Some(Breaking.of(self.at(path, change), effect).help(help))
    }

    /// Compares what the decoders accept beyond the values that their own releases write.
    pub(super) fn changed_reading(&self, old_path: &str, path: &str) -> Vec<Finding> {
        let old = &self.old.shape[old_path];
        let new = &self.new.shape[path];
        let mut findings = Vec::new();
        for alias in new
            .aliases
            .difference(&old.aliases)
            .filter(|alias| name_at(old_path) != Some(alias))
        {
            findings.push(Safe.of(
                self.at(path, format!("has the new alias `{alias}`")),
                BOTH_READ,
            ));
        }
        for alias in old
            .aliases
            .difference(&new.aliases)
            .filter(|alias| name_at(path) != Some(alias))
        {
            findings.push(self.reads_less(self.at(path, format!("has lost the alias `{alias}`"))));
        }
        match (old.denies_unknown, new.denies_unknown) {
            (false, true) => {
                findings.push(Safe.of(self.at(path, "now denies unknown fields"), BOTH_READ))
            }
            (true, false) => {
                findings.push(Safe.of(self.at(path, "no longer denies unknown fields"), BOTH_READ))
            }
            _ => {}
        }
        match (old.is_other, new.is_other) {
            (false, true) => {
                findings.push(Safe.of(self.at(path, "now has `#[serde(other)]`"), BOTH_READ))
            }
            (true, false) => {
                findings.push(self.reads_less(self.at(path, "has lost `#[serde(other)]`")))
            }
            _ => {}
        }
        findings
    }

    /// Judges the loss of something that the values of the last release do not need.
    fn reads_less(&self, change: String) -> Finding {
        let role = self.subject.role;
        if !self.has_past() {
            return Safe.of(change, BOTH_READ);
        }
        let effect = format!("{} of earlier releases may need it", role.values());
        Breaking
            .of(change, effect)
            .help(format!("keep it, or {}", forgetting(role)))
    }
}
