//! Compares all sections, and makes the next file.

use std::collections::BTreeSet;

use zctor::extend::guard::catch;

use super::comparison::{Comparison, position};
use super::finding::Verdict::{Breaking, OneWay, Safe, TwoSteps, Unchecked};
use super::finding::{ANOTHER_MESSAGE, Finding};
use super::{samples, tables};
use crate::changes::shapes::codec::Codec;
use crate::changes::shapes::data::Data;
use crate::changes::shapes::describe::{Described, Release};
use crate::changes::shapes::section::{
    Part, ROOT, Role, Section, Sections, Subject, VARIES, unescape,
};

/// Returns the findings with the names of their enums, the worst first.
pub(in crate::changes::shapes) fn compare(
    file: &Sections,
    release: &Release<'_>,
) -> Vec<(String, Finding)> {
    let last = BTreeSet::from_iter(
        file.iter()
            .filter(|(_, old)| !old.is_removed)
            .map(|(subject, _)| subject),
    );
    let present = BTreeSet::from_iter(release.keys());
    let mut all = Vec::new();
    for &subject in last.union(&present) {
        // Without a sample of a message, its reply is unknown. The message has the finding.
        let message = Subject {
            role: Role::Message,
            ..subject.clone()
        };
        let mut messages = file
            .get(&message)
            .into_iter()
            .chain(release.get(&message).map(|new| &new.section));
        if subject.role.is_reply() && messages.any(|message| message.samples.is_empty()) {
            continue;
        }
        let mut findings = Vec::new();
        if let Some(new) = release.get(subject) {
            if !last.contains(subject) {
                findings.extend(added(subject, &new.section, &last, &present));
                findings.extend(taken_table(subject, file, new));
            }
            let old = file.get(subject);
            findings.extend(
                old.into_iter()
                    .flat_map(|old| changed(subject, old, new, file)),
            );
            findings.extend(hidden(subject, old, &new.section));
        } else {
            findings.extend(removed(subject, &file[subject], &last, &present));
        }
        // "Each release reads what the other writes" would be false beside a breaking change of the same type.
        if findings.iter().any(|finding| finding.verdict == Breaking) {
            findings.retain(|finding| finding.verdict != Safe);
        }
        all.extend(
            findings
                .into_iter()
                .map(|finding| (subject.owner.clone(), finding)),
        );
    }
    all.sort_by_key(|(_, finding)| finding.verdict);
    all
}

/// Returns the file that follows `file`, or the first one.
pub(in crate::changes::shapes) fn next_file(
    file: Option<&Sections>,
    release: &Release<'_>,
) -> Sections {
    let mut next = file.cloned().unwrap_or_default();
    next.retain(|subject, old| !old.is_query && !subject.role.is_reply());
    next.values_mut().for_each(|old| old.is_removed = true);
    for (subject, new) in release {
        let mut section = new.section.clone();
        let reads_more = |part: &Part| {
            !part.aliases.is_empty()
                || part.is_other
                || part.default.as_ref().is_some_and(|it| it != "null")
        };
        section.has_unknown_past =
            file.is_none() && !section.is_query && section.shape.values().any(reads_more);
        if let Some(old) = file.and_then(|file| file.get(subject)) {
            section.has_unknown_past = old.has_unknown_past;
            section.earlier = samples::remember(subject.role, old, new);
            section.earlier_columns = tables::remember(old, &new.section);
        }
        if file.is_none() {
            // A part without any sample keeps failing the test, until someone supplies one or accepts that.
            section
                .shape
                .values_mut()
                .for_each(|part| part.is_unchecked &= part.kind != "unknown");
        }
        next.insert(subject.clone(), section);
    }
    next
}

type Subjects<'a> = BTreeSet<&'a Subject>;

fn first_of_enum<'a>(subjects: &Subjects<'a>, subject: &Subject) -> Option<&'a Subject> {
    subjects
        .iter()
        .copied()
        .find(|other| other.owner == subject.owner)
}

fn has_sibling(subjects: &Subjects<'_>, subject: &Subject, role: Role) -> bool {
    subjects.contains(&Subject {
        role,
        ..subject.clone()
    })
}

/// Returns None if the finding of its enum or its message covers the subject.
fn added(
    subject: &Subject,
    new: &Section,
    last: &Subjects<'_>,
    present: &Subjects<'_>,
) -> Option<Finding> {
    let name = &subject.name;
    if first_of_enum(last, subject).is_none() {
        let finding = Safe.of(
            "the enum is new",
            "only new nodes run it, and its stored messages wait during a rollback",
        );
        return (first_of_enum(present, subject) == Some(subject)).then_some(finding);
    }
    Some(match subject.role {
        Role::State => Breaking
            .of(
                "the worker has become an actor with keys",
                "its stored jobs have no keys",
            )
            .help("give the actor another name"),
        Role::Message => TwoSteps.of(
            format!("the new variant `{name}`"),
            "deploy its handler first, and send it in a later release",
        ),
        // A tell replies with `()`, unless it is internal.
        Role::Reply
            if has_sibling(last, subject, Role::Message) && new.shape[ROOT].kind == "unit" =>
        {
            TwoSteps.of(
                format!("`{name}` is no longer internal"),
                "deploy that first, and call it in a later release",
            )
        }
        Role::Reply if has_sibling(last, subject, Role::Message) => Breaking
            .of(
                format!("the tell `{name}` has become an ask"),
                "the nodes and the receipts of the last release have no reply for it",
            )
            .help(ANOTHER_MESSAGE),
        Role::Error if has_sibling(last, subject, Role::Reply) => TwoSteps.of(
            format!("`{name}` now declares an error"),
            "deploy the declaration first, and return the error in a later release",
        ),
        Role::Table => Safe.of(
            format!("the new table `{name}`"),
            "the last release ignores the table, and appends no rows to it",
        ),
        _ => return None,
    })
}

/// Returns None if the finding of its enum or its message covers the subject.
fn removed(
    subject: &Subject,
    old: &Section,
    last: &Subjects<'_>,
    present: &Subjects<'_>,
) -> Option<Finding> {
    let name = &subject.name;
    if first_of_enum(present, subject).is_none() {
        let finding = Breaking.of("the enum is no longer started", "its stored states are not found, and its stored messages are not handled").help(format!(
            "if it was renamed, give it `#[tag({:?})]`; if it is no longer needed, accept the change, and call `Store::retire` once no node runs it",
            unescape(&subject.owner)
        ));
        return (first_of_enum(last, subject) == Some(subject)).then_some(finding);
    }
    let tag = format!("if it was renamed, give it `#[tag({:?})]`", unescape(name));
    Some(match subject.role {
        Role::State => Breaking.of("the actor has become a worker", "its stored states are not found").help("give the worker another name"),
        Role::Message if old.is_query => {
            TwoSteps.of(format!("the query `{name}` is gone"), "stop sending it in one release, and remove it in the next").help(tag)
        }
        Role::Message => Breaking
            .of(format!("the variant `{name}` is gone"), "its stored tells, timers, jobs and outcomes cannot be read, and calls from old nodes fail")
            .help(format!("{tag}; otherwise stop sending it, and accept its removal in a later release, when no store has such a message")),
        Role::Reply if has_sibling(present, subject, Role::Message) && old.shape[ROOT].kind == "unit" => {
            TwoSteps.of(format!("`{name}` has become internal"), "stop calling it in one release, and make it internal in the next")
        }
        Role::Reply if has_sibling(present, subject, Role::Message) => Breaking
            .of(format!("the ask `{name}` has become a tell"), "the callers and the stored asks of the last release get no reply")
            .help(ANOTHER_MESSAGE),
        Role::Error if has_sibling(present, subject, Role::Reply) => Breaking
            .of(format!("`{name}` no longer declares an error"), "errors from the nodes and the receipts of the last release cannot be read")
            .help("stop returning the error, and accept its removal in a later release, when its receipts have expired"),
        Role::Table if old.version.is_some() => TwoSteps.of(
            format!("the view for the table `{name}` is gone"),
            "new nodes do not update its rows, so stop reading them in one release, and remove the view in the next",
        ),
        Role::Table => Breaking
            .of(format!("the table `{name}` is gone"), "its rows stay in the database, but the program no longer reads them")
            .help(format!("if it was renamed, keep `#[row(table = \"{name}\")]`")),
        _ => return None,
    })
}

/// Returns a finding if another enum has created a table of this name.
fn taken_table(subject: &Subject, file: &Sections, new: &Described<'_>) -> Option<Finding> {
    let Codec::Row(table, _) = &new.codec else {
        return None;
    };
    let (other, old) = file.iter().find(|(other, _)| {
        other.role == Role::Table && other.name == subject.name && other.owner != subject.owner
    })?;
    tables::refusal(table, &unescape(&other.owner), old)
}

/// Runs the factory with a key of the last release.
fn new_state(subject: &Subject, new: &Described<'_>, file: &Sections) -> Option<Data> {
    let Codec::State(stored) = &new.codec else {
        return None;
    };
    let keys = file.get(&Subject {
        role: Role::Key,
        ..subject.clone()
    })?;
    let key = Data::parse(keys.stored.first().or(keys.samples.first())?).ok()?;
    Data::parse(
        &catch(|| (stored.new_state)(key.as_text().unwrap_or_default()))
            .flatten()
            .ok()?,
    )
    .ok()
}

fn changed(subject: &Subject, old: &Section, new: &Described<'_>, file: &Sections) -> Vec<Finding> {
    let has_new_parts = new
        .section
        .shape
        .keys()
        .any(|path| !old.shape.contains_key(path));
    let comparison = Comparison {
        subject,
        old,
        new: &new.section,
        new_state: has_new_parts
            .then(|| new_state(subject, new, file))
            .flatten(),
    };
    let mut findings = Vec::new();
    if let Codec::Row(table, _) = &new.codec {
        if let Some(refusal) = tables::refusal(table, &table.kind, old) {
            return vec![refusal];
        }
        findings.extend(tables::compare(&comparison));
        // States that cannot be read have their own finding.
        if let Some(state) = file.get(&Subject::new(&table.kind, Role::State, ""))
            && let Some(stored) = &new.program.stored
            && state
                .samples
                .iter()
                .all(|sample| Codec::State(stored).read(state.version, sample).is_ok())
        {
            findings.extend(tables::stale_rows(&comparison, new.program, table, state));
        }
    } else if let Some((before, after)) = old
        .version
        .zip(new.section.version)
        .filter(|(before, after)| before != after)
    {
        let change = format!("the state has version {after} instead of {before}");
        if after < before {
            return vec![
                Breaking
                    .of(change, "states of the last release are refused")
                    .help(format!(
                        "keep version {before}, even when its upgrade has no steps left"
                    )),
            ];
        }
        findings.push(OneWay.of(
            change,
            "the last release refuses each state that the new release has written",
        ));
        findings.extend(comparison.across_versions());
    } else {
        findings.extend(comparison.compare(ROOT, ROOT));
    }
    match (old.keeps_unknown_fields, new.section.keeps_unknown_fields) {
        (false, true) => findings.push(Safe.of(
            "the state now keeps unknown fields",
            "once this release is deployed, later ones can add fields at the top of the state, and use them",
        )),
        (true, false) => findings.push(
            Unchecked
                .of(
                    "the state no longer keeps unknown fields",
                    "it is refused if it still has a field of a release that was rolled back",
                )
                .help("run `Store::check` on each store first"),
        ),
        _ => {}
    }
    if subject.role == Role::Message && old.is_query != new.section.is_query {
        let verb = if old.is_query { "lost" } else { "gained" };
        let effect = "one of the releases stores neither its changes nor its receipt";
        findings.push(
            Unchecked
                .of(format!("`{}` has {verb} `#[query]`", subject.name), effect)
                .help("this is safe if both handlers change nothing"),
        );
    }
    let is_breaking = findings.iter().any(|finding| finding.verdict == Breaking);
    findings.extend(samples::check(subject, old, new, is_breaking));
    findings
}

/// Returns a finding for each thing that cannot be checked, unless `old` already says so.
pub(in crate::changes::shapes) fn hidden(
    subject: &Subject,
    old: Option<&Section>,
    new: &Section,
) -> Vec<Finding> {
    let is_known = |path: &String| {
        old.and_then(|old| old.shape.get(path))
            .is_some_and(|part| part.is_unchecked)
    };
    let parts = new
        .shape
        .iter()
        .filter(|(path, part)| part.is_unchecked && !is_known(path));
    let mut findings = Vec::from_iter(parts.map(|(path, part)| {
        if part.default.as_deref() == Some(VARIES) && part.kind != "unknown" {
            let change = format!("{} has a default that may come from a clock", position(subject, path));
            return Unchecked
                .of(change, "the file cannot keep such a value, so a change of it goes unnoticed")
                .help("if it is a constant, never change it");
        }
        let effect = match &*part.kind {
            "unknown" => "no value of it was found, so each change of it goes unnoticed",
            "struct" if part.omits_default && part.is_optional => "it is omitted for some values other than `None`, which cannot keep an unknown field",
            "struct" if !new.samples.is_empty() => "beside `flatten`, only samples show a field with `skip_serializing_if`, or an enum without `tag`",
            _ => "a change of a value that has no sample in the file goes unnoticed",
        };
        Unchecked
            .of(format!("{} hides its shape", position(subject, path)), effect)
            .help("before `check_shapes`, make calls that send or store each form of it")
    }));
    let lacks_rows = |section: &Section| {
        subject.role == Role::Table && section.version.is_some() && section.rows.is_none()
    };
    if lacks_rows(new) && !old.is_some_and(lacks_rows) {
        let change = format!(
            "the view for {} gives no rows for the samples, or varying ones",
            subject.noun()
        );
        findings.push(
            Unchecked
                .of(change, "a change of its handler goes unnoticed")
                .help("raise `#[view(version = …)]` with each such change"),
        );
    }
    findings
}
