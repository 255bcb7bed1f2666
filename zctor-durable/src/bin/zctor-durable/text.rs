//! Reports as text for a terminal.

use zctor_durable::{DeadLetterCauses, KeyReport, MessageRole, StoredMessage};

pub fn of_key(report: &KeyReport) -> String {
    let mut lines = vec![format!("{} {}", report.kind, report.key)];
    lines.extend(report.owner.iter().map(|owner| format!("owner: {owner}")));
    lines.push(match &report.state {
        Some(state) => format!(
            "state, version {}: {}",
            state.version,
            data(state.json.as_deref(), state.bytes)
        ),
        None => "no stored state".to_owned(),
    });
    for (title, messages) in [
        ("timers", &report.timers),
        ("waiting for it", &report.tells),
        ("its open asks", &report.asks),
        ("its jobs", &report.jobs),
        ("dead letters", &report.dead_letters),
    ] {
        lines.push(format!("{title}: {}", messages.len()));
        lines.extend(
            messages
                .iter()
                .flat_map(|message| describe(message, report.now)),
        );
    }
    lines.extend(
        report
            .is_truncated
            .then(|| "The lists may be incomplete.".to_owned()),
    );
    join(lines)
}

pub fn of_causes(report: &DeadLetterCauses, of_jobs: bool, now: i64) -> String {
    // The store has only the time of a job's first attempt.
    let (noun, latest) = match of_jobs {
        true => ("failing jobs", "the newest was first tried"),
        false => ("dead letters", "the last"),
    };
    let mut lines = Vec::new();
    for cause in &report.causes {
        let last = relative(cause.last_failed_at, now);
        lines.push(format!(
            "{} of {}::{}, {latest} {last}: {}",
            cause.count, cause.kind, cause.variant, cause.error
        ));
        lines.extend(cause.examples.iter().map(headline));
    }
    lines.extend(
        lines
            .is_empty()
            .then(|| format!("The store has no {noun}.")),
    );
    lines.extend(
        report
            .is_truncated
            .then(|| "The store has more.".to_owned()),
    );
    join(lines)
}

fn data(json: Option<&str>, bytes: u64) -> String {
    json.map_or_else(|| format!("({bytes} bytes, not shown)"), str::to_owned)
}

fn headline(message: &StoredMessage) -> String {
    let mut line = format!(
        "  {}::{} {}",
        message.kind,
        message.variant,
        data(message.json.as_deref(), message.bytes)
    );
    line.extend((message.role != MessageRole::Job).then(|| format!(" to {}", message.key)));
    line.extend(
        message
            .sender
            .iter()
            .map(|sender| format!(" from {} {}", sender.kind, sender.key)),
    );
    line.extend(
        message
            .timer
            .iter()
            .map(|name| format!(" by the timer {name}")),
    );
    line
}

fn describe(message: &StoredMessage, now: i64) -> impl Iterator<Item = String> {
    let facts = [
        message.is_running.then(|| "running".to_owned()),
        message.due.map(|due| format!("due {}", relative(due, now))),
        message
            .period
            .map(|period| format!("every {}", span(period.unsigned_abs()))),
        message
            .failed_at
            .map(|at| format!("gave up {}", relative(at, now))),
        (message.attempts > 0).then(|| format!("failed attempts: {}", message.attempts)),
        message
            .error
            .as_ref()
            .map(|error| format!("last error: {error}")),
    ];
    let facts = facts
        .into_iter()
        .flatten()
        .map(|fact| format!("    {fact}"));
    [headline(message)].into_iter().chain(facts)
}

fn span(millis: u64) -> String {
    match millis / 1_000 {
        0 => format!("{millis} ms"),
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7_200 => format!("{} min", seconds / 60),
        seconds => format!("{} h", seconds / 3_600),
    }
}

fn relative(time: i64, now: i64) -> String {
    let span = span(time.abs_diff(now));
    if time > now {
        format!("in {span}")
    } else {
        format!("{span} ago")
    }
}

/// Escapes the characters with which stored text could steer a terminal or forge a line. Valid JSON stays valid.
pub fn join(lines: Vec<String>) -> String {
    let mut text = String::new();
    for line in lines {
        for letter in line.chars() {
            if letter.is_control()
                || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
            {
                text += &format!("\\u{:04x}", u32::from(letter));
            } else {
                text.push(letter);
            }
        }
        text.push('\n');
    }
    text
}
