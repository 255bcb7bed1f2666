//! Pairs the parts of two shapes, and judges the added, removed and renamed ones.

use std::iter::successors;

use super::comparison::{BOTH_READ, Comparison, REPEATED_ID, described, is_droppable, shown};
use super::finding::Verdict::{Breaking, InPlace, OneWay, Safe, TwoSteps, Unchecked};
use super::finding::{Finding, way_out};
use super::kinds;
use crate::changes::shapes::data::Data;
use crate::changes::shapes::section::{Part, ROOT, Role, Shape, name_at, split_path, unescape};

fn children<'a>(shape: &'a Shape, parent: &str) -> Vec<&'a str> {
    shape
        .keys()
        .map(String::as_str)
        .filter(|path| split_path(path).0 == parent)
        .collect()
}

/// Returns a path, and the paths of the parts around it.
pub(super) fn outwards(path: &str) -> impl Iterator<Item = &str> {
    successors(Some(path), |path| Some(split_path(path).0)).take_while(|path| !path.is_empty())
}

/// Returns the values at a path. A step into a variant finds its content, or the value itself under an internal tag.
fn values_at<'a>(whole: &'a Data, path: &str) -> Vec<&'a Data> {
    let (parent, step) = split_path(path);
    if parent.is_empty() {
        return vec![whole];
    }
    let name = name_at(path).map(|name| Data::Text(unescape(name)));
    let inside = |value: &'a Data| match &name {
        Some(name) => Vec::from_iter(value.get(name).or(step.starts_with('/').then_some(value))),
        None => value
            .items()
            .iter()
            .chain(value.entries().iter().map(|it| &it.1))
            .collect(),
    };
    values_at(whole, parent)
        .into_iter()
        .flat_map(inside)
        .collect()
}

fn is_variant(path: &str) -> bool {
    split_path(path).1.starts_with('/')
}

impl Comparison<'_> {
    /// Both shapes must have their path. The paths differ below a renamed part.
    pub(super) fn compare(&self, old_path: &str, path: &str) -> Vec<Finding> {
        let old = &self.old.shape[old_path];
        let new = &self.new.shape[path];
        let mut findings = Vec::new();
        if old.kind != new.kind {
            let finding = self.changed_kind(path, old, new);
            if finding.verdict == Breaking {
                return vec![finding];
            }
            findings.push(finding);
        }
        findings.extend(self.changed_option(path, old, new));
        findings.extend(self.changed_default(path, old, new));
        findings.extend(self.changed_omission(path, old, new));
        findings.extend(self.changed_order(path, old, new));
        findings.extend(self.changed_reading(old_path, path));
        if old.kind == new.kind || old.kind == "set" && new.kind == "list" {
            findings.extend(self.compare_children(old_path, path));
        }
        if old.kind == "untagged" {
            for finding in findings
                .iter_mut()
                .filter(|finding| matches!(finding.verdict, Safe | InPlace | TwoSteps))
            {
                *finding = Unchecked.of(
                    &finding.change,
                    "the enum is untagged, so a release may take a value for another variant",
                );
            }
        }
        findings
    }

    fn compare_children(&self, old_parent: &str, parent: &str) -> Vec<Finding> {
        let all = children(&self.new.shape, parent);
        let mut added = all.clone();
        let mut removed = Vec::new();
        let mut findings = Vec::new();
        for old_path in children(&self.old.shape, old_parent) {
            let is_same = |path: &&str| split_path(path).1 == split_path(old_path).1;
            let is_renamed = |path: &&str| {
                name_at(old_path).is_some_and(|name| self.new.shape[*path].aliases.contains(name))
            };
            let Some(path) = all
                .iter()
                .copied()
                .find(is_same)
                .or_else(|| added.iter().copied().find(is_renamed))
            else {
                removed.push(old_path);
                continue;
            };
            if !is_same(&path) {
                findings.push(self.renamed(old_path, path));
            }
            added.retain(|other| *other != path);
            findings.extend(self.compare(old_path, path));
        }
        if let ([old_path], [path]) = (&removed[..], &added[..]) {
            let change = self.has(format!("{} instead of {}", shown(path), shown(old_path)));
            let help = format!(
                "if it was renamed, {}; otherwise {}",
                self.keeping_name(old_path),
                way_out(self.subject.role)
            );
            findings.push(Breaking.of(change, self.lost()).help(help));
        } else {
            findings.extend(
                removed
                    .iter()
                    .map(|path| self.removed(path, !added.is_empty())),
            );
            findings.extend(added.iter().map(|path| self.added(old_parent, path)));
        }
        findings
    }

    /// Returns what the samples of an upgrade cannot show.
    pub(super) fn across_versions(&self) -> Vec<Finding> {
        let changed = |(path, old): (&String, &Part)| {
            let new = self.new.shape.get(path)?;
            if kinds::is_narrowed(&old.kind, &new.kind) {
                let change = self.at(
                    path,
                    format!("has changed from {} to {}", old.kind, new.kind),
                );
                return Some(
                    Unchecked
                        .of(change, "the samples have only small numbers")
                        .help("let the upgrade convert each number that does not fit"),
                );
            }
            let may_be_absent = old.is_omitted || self.has_past();
            let finding = self
                .changed_default(path, old, new)
                .filter(|it| it.verdict != Safe && may_be_absent && new.default.is_some())?;
            Some(
                Unchecked
                    .of(
                        finding.change,
                        "a stored state that lacks the field gets the new default",
                    )
                    .help("let the upgrade insert the former default where the field is absent"),
            )
        };
        self.old.shape.iter().filter_map(changed).collect()
    }

    fn added(&self, old_parent: &str, path: &str) -> Finding {
        let role = self.subject.role;
        let new = &self.new.shape[path];
        if is_variant(path) {
            return TwoSteps.of(
                self.has(format!("the new variant {}", shown(path))),
                "deploy the variant first, and use it in a later release",
            );
        }
        if name_at(path).is_none() {
            return OneWay.of(
                self.has(format!("the new entries {}", shown(path))),
                self.no_way_back(),
            );
        }
        let change = self.has(format!("the new field {}", shown(path)));
        if role == Role::Key && !new.omits_default {
            return self.breaking(change);
        }
        let Some(default) = &new.default else {
            let attribute = if self.is_argument(path) {
                "#[default]"
            } else {
                "#[serde(default)]"
            };
            let effect = format!("{} of the last release cannot be read", role.values());
            return Breaking
                .of(format!("{change}, without a default"), effect)
                .help(format!("add `{attribute}`, or {}", way_out(role)));
        };
        let change = format!("{change}, whose default {}", described(default));
        let is_marked = matches!(role, Role::State | Role::Message);
        let is_denied = self.old.shape[old_parent].denies_unknown && !is_marked;
        let unkept = self.why_not_kept(old_parent);
        if self.old.shape.contains_key(&format!("{old_parent}[rest]")) {
            OneWay.of(
                change,
                "the last release takes the field for an entry of the flattened map, or fails",
            )
        } else if role == Role::State && unkept.is_none() && old_parent != ROOT {
            let parent = shown(old_parent);
            InPlace
                .of(
                    change,
                    format!(
                        "the field belongs to its location, so it is wrong or lost if the last release replaces or \
                         moves {parent}"
                    ),
                )
                .help("if a handler does that, deploy the field first, and set it in a later release")
        } else if role == Role::State && unkept.is_none() {
            Safe.of(
                change,
                "the last release keeps the field, but does not update it",
            )
        } else if is_denied && !new.omits_default {
            TwoSteps.of(change, "deploy a release without `deny_unknown_fields` first, and add the field in a later one")
        } else if is_marked && !new.omits_default && !is_droppable(default) {
            let (verdict, effect) = if self.has_receipts() {
                (Breaking, REPEATED_ID.to_owned())
            } else {
                (OneWay, self.no_way_back())
            };
            verdict
                .of(
                    change,
                    format!("the default may not be constant, so {effect}"),
                )
                .help("make the field an `Option` whose default is `None`")
        } else if outwards(old_parent).any(|path| path.ends_with("[key]")) {
            Unchecked.of(
                change,
                "the field is in the key of a map, from which the last release may not drop it",
            )
        } else if is_marked || is_denied || role == Role::Key {
            let verb = match self.old.keeps_unknown_fields {
                true => "may refuse commands on",
                false => "refuses",
            };
            let refuses = format!(
                "the last release {verb} {} in which the field is set",
                role.values()
            );
            let finding = if self.is_set_by_factory(path, default) {
                OneWay.of(
                    change,
                    format!("your factory sets another value, and {refuses}"),
                )
            } else if role == Role::Key {
                return Safe.of(
                    change,
                    "the keys stay the same as long as the field has its default",
                );
            } else {
                TwoSteps.of(
                    change,
                    format!("{refuses}, so deploy the field first, and set it in a later release"),
                )
            };
            unkept.into_iter().fold(finding, Finding::help)
        } else {
            Safe.of(change, "the last release ignores the field")
        }
    }

    /// Returns why the last release cannot keep a new field of this part of a state through each command.
    fn why_not_kept(&self, parent: &str) -> Option<&'static str> {
        let any = |test: fn(&str, &Part) -> bool| {
            outwards(parent).any(|path| test(path, &self.old.shape[path]))
        };
        Some(if self.subject.role != Role::State {
            return None;
        } else if self.is_in_list(parent) {
            "an element of a list or a tuple has no identity, so even with `unknown_fields = keep` the last release \
             may refuse a command that changes it; in a map, it keeps the field under its key"
        } else if !self.old.keeps_unknown_fields {
            "deploy `#[actor(…, unknown_fields = keep)]` first; later releases can then add a field and set it at once"
        } else if self.old.shape[parent].denies_unknown {
            "`deny_unknown_fields` overrules `unknown_fields = keep`, so deploy a release without it first"
        } else if any(|_, part| {
            part.is_omitted && part.kind == "struct" && (part.is_unchecked || !part.is_optional)
        }) {
            "the last release may omit the struct around the field, so remove its `skip_serializing_if` first"
        } else if any(|path, part| {
            part.is_unchecked && (is_variant(path) || matches!(&*part.kind, "untagged" | "struct"))
        }) {
            "in an untagged enum, or beside `flatten`, the last release may refuse to change a variant"
        } else {
            return None;
        })
    }

    /// A recursive type is in a list if it contains itself through one.
    fn is_in_list(&self, part: &str) -> bool {
        let repeats = self.old.shape.iter().filter(|(path, it)| {
            let up = it
                .kind
                .strip_prefix("recursive, ")
                .and_then(|it| it.strip_suffix(" up")?.parse().ok());
            let repeated = up.and_then(|up| outwards(path).nth(up));
            outwards(part).any(|outer| Some(outer) == repeated)
        });
        let mut steps = repeats
            .map(|it| &**it.0)
            .chain([part])
            .flat_map(outwards)
            .map(|path| split_path(path).1);
        steps.any(|step| step.starts_with('[') && step != "[value]")
    }

    fn is_set_by_factory(&self, path: &str, default: &str) -> bool {
        // The default has passed through MessagePack, where an `f32` gets further digits.
        let comparable = |mut value: Data| {
            value.edit(&mut |value| {
                if let Data::Float(number) = value {
                    *number = (*number as f32).into();
                }
            });
            value.sorted()
        };
        let default = Data::parse(default).map(comparable);
        let mut values = self
            .new_state
            .iter()
            .flat_map(|state| values_at(state, path));
        values.any(|value| {
            default
                .as_ref()
                .is_ok_and(|default| comparable(value.clone()) != *default)
        })
    }

    fn removed(&self, path: &str, may_be_renamed: bool) -> Finding {
        let role = self.subject.role;
        let what = if is_variant(path) { "variant" } else { "field" };
        let change = self.has(format!("lost the {what} {}", shown(path)));
        let parent = self.new.shape.get(split_path(path).0);
        if may_be_renamed {
            let help = format!(
                "if it was renamed, {}; otherwise {}",
                self.keeping_name(path),
                way_out(role)
            );
            Breaking.of(change, self.lost()).help(help)
        } else if !role.is_reply() || is_variant(path) || parent.is_none_or(|it| it.denies_unknown)
        {
            self.breaking(change)
        } else if self.old.shape[path].default.is_some() {
            TwoSteps.of(change, "callers in the last release get the field's default, so stop reading the field in one release, and remove it in the next")
        } else {
            TwoSteps.of(change, "give the field `#[serde(default)]` and stop reading it in one release, and remove it in the next")
        }
    }

    fn renamed(&self, old_path: &str, path: &str) -> Finding {
        let change = self.has(format!(
            "renamed {} to {}, with an alias",
            shown(old_path),
            shown(path)
        ));
        let keep = self.keeping_name(old_path);
        let name = name_at(path).unwrap_or_default();
        let sibling = format!("{}{}", split_path(old_path).0, split_path(path).1);
        if self.old.shape.contains_key(&sibling) {
            Breaking
                .of(
                    change,
                    "the last release has both names, and their values can no longer be told apart",
                )
                .help(way_out(self.subject.role))
        } else if matches!(self.subject.role, Role::Key | Role::Table) {
            Breaking
                .of(
                    change,
                    "a search for the new text does not find the stored one",
                )
                .help(keep)
        } else if self.has_receipts() {
            Breaking.of(change, REPEATED_ID).help(keep)
        } else if self.old.shape[old_path].aliases.contains(name) {
            Safe.of(change, BOTH_READ)
        } else {
            OneWay.of(change, "the last release does not know the new name").help(format!(
                "{keep}; or take two releases: first the former name with `#[serde(alias = {:?})]`, and then this change. \
                 If the last release has that alias, accept this: serde hides an alias in a reply, and under `tag` or `flatten`",
                unescape(name)
            ))
        }
    }
}
