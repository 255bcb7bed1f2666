//! The three rankings, and the table of all kinds of messages.

use super::sheet::{PLAIN, Sheet};
use crate::api::{Frame, Times};
use crate::state::{Link, State};
use crate::text::{count, rate, time};

pub fn lists(sheet: &mut Sheet, state: &State, frame: &Frame, entries: usize) {
    let lists = &frame.lists;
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
    for entry in lists.slowest.iter().take(entries) {
        message_entry(
            sheet,
            &entry.protocol,
            &entry.message,
            &[&time(entry.p99), &time(entry.mean)],
        );
    }
    if lists.slowest.is_empty() {
        sheet.note(if state.has_metrics() {
            "none"
        } else {
            "not measured: metrics are off"
        });
    }

    sheet.heading(sheet.columns("Most failures", &["failed", "restarts"]));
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
        &["/s", "p99 took", "p99 wait", "handled", "failed", "dropped"],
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
                    &p99(&message.handling),
                    &p99(&message.waiting),
                    &count(message.handled),
                    &count(message.failed),
                    &count(message.dropped),
                ],
            );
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
