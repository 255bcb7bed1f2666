//! The rankings, and the table of all kinds of messages.

use super::failures;
use super::sheet::{FAINT, PLAIN, Sheet};
use crate::api::{Frame, Message, Times};
use crate::state::{Link, State};
use crate::text::{count, rate, time};

pub fn lists(sheet: &mut Sheet, state: &State, frame: &Frame, entries: usize) {
    let lists = &frame.lists;
    failing_requests(sheet, frame, entries);
    sheet.heading(sheet.columns("Most mail", &["waiting", "growth"]));
    for entry in lists.mail.iter().take(entries) {
        let link = Some(Link::Actor(entry.actor.id));
        sheet.entry(
            &entry.actor.name,
            &[&count(entry.mail), &format!("{:+}", entry.growth)],
            PLAIN,
            link,
        );
    }
    if lists.mail.is_empty() {
        sheet.note("none");
    }

    let title = if state.is_sampled() {
        "Slowest (sampled)"
    } else {
        "Slowest"
    };
    sheet.heading(sheet.columns(title, &["99 %", "mean"]));
    let slowest = lists.slowest.iter();
    let slowest = Vec::from_iter(
        slowest.filter(|entry| sheet.is_searched() || !frame.is_internal(&entry.protocol)),
    );
    for entry in slowest.iter().take(entries) {
        message_entry(
            sheet,
            &entry.protocol,
            &entry.message,
            &[&time(entry.p99), &time(entry.mean)],
        );
    }
    if slowest.is_empty() {
        sheet.note(if state.has_metrics() {
            "none"
        } else {
            "not measured: metrics are off"
        });
    }

    sheet.heading(sheet.columns("Most errors", &["errors", "restarts"]));
    for entry in lists.failures.iter().take(entries) {
        let link = Some(Link::Actor(entry.actor.id));
        sheet.entry(
            &entry.actor.name,
            &[&count(entry.failed), &count(entry.restarts)],
            PLAIN,
            link,
        );
    }
    if lists.failures.is_empty() {
        sheet.note("none in the last minute");
    }
}

/// Ranks the kinds of messages whose requests fail now, if there are any.
fn failing_requests(sheet: &mut Sheet, frame: &Frame, entries: usize) {
    let failing = failures::ranked(frame);
    if !failing.is_empty() {
        sheet.heading(sheet.columns("Failing requests", &["share", "/s"]));
    }
    for (failed, protocol, message) in failing.into_iter().take(entries) {
        let figures = [&*failures::share(&message.failing), &rate(failed)];
        message_entry(sheet, &protocol.name, &message.name, &figures);
        failure_notes(sheet, &protocol.name, message);
    }
}

/// Adds the failures of a kind of message below its row.
fn failure_notes(sheet: &mut Sheet, protocol: &str, message: &Message) {
    if !sheet.matches(&format!("{protocol}.{}", message.name)) {
        return;
    }
    let counts = failures::kinds(&message.failing, message.skipped);
    let error = message
        .last_error
        .as_ref()
        .map(|error| format!("last error: {error}"));
    for note in counts.into_iter().chain(error) {
        sheet.below(&note, FAINT);
    }
}

pub fn messages(sheet: &mut Sheet, state: &State, frame: &Frame) {
    if !state.has_metrics() {
        return sheet.note(
            "Metrics are off: the program needs System::builder().metrics(Metrics::Sampled).",
        );
    }
    let title = if state.is_sampled() {
        "Messages (times sampled)"
    } else {
        "Messages"
    };
    sheet.set_title(sheet.columns(
        title,
        &[
            "/s", "failing", "p99 took", "p99 wait", "handled", "errors", "dropped",
        ],
    ));
    let p99 = |times: &Option<Times>| time(times.as_ref().map(|times| times.p99));
    for protocol in &frame.protocols {
        for message in &protocol.messages {
            message_entry(
                sheet,
                &protocol.name,
                &message.name,
                &[
                    &rate(message.rate),
                    &failures::share(&message.failing),
                    &p99(&message.handling),
                    &p99(&message.waiting),
                    &count(message.handled),
                    &count(message.failed),
                    &count(message.dropped),
                ],
            );
            failure_notes(sheet, &protocol.name, message);
        }
    }
    if frame.cut {
        sheet.note("the quietest may be missing in this frame");
    }
}

fn message_entry(sheet: &mut Sheet, protocol: &str, message: &str, figures: &[&str]) {
    let link = Link::Message {
        protocol: protocol.to_owned(),
        message: message.to_owned(),
    };
    sheet.entry(&format!("{protocol}.{message}"), figures, PLAIN, Some(link));
}
