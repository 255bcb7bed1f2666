//! The lines above each page: health, figures, the strip of the history, and tabs.

use ratatui::style::Stylize;
use ratatui::text::{Line, Span};

use super::checks::circumstances;
use super::failures;
use super::severity::Level;
use super::sheet::{FAINT, PLAIN, WARNING, WELL, WRONG};
use crate::api::{Frame, Point, Process};
use crate::state::{State, TABS};
use crate::text::{bytes, count, fit, rate, signed, time, wrap};

const BARS: [&str; 8] = ["▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"];

/// Beside a long name of the system, the first line is not wrapped into fewer columns than this.
const NARROWEST_VERDICT: usize = 20;

pub fn first_line(state: &State) -> Line<'static> {
    let system = state.info.as_ref().map_or("", |info| &info.system);
    let mut line = Line::from(format!("{}  ", fit(system, 24).trim_end()).bold());
    if let (Some(past), Some(now)) = (&state.past, state.points.last()) {
        line.push_span(Span::styled(
            format!(" {} ago ", time(now.at - past.at)),
            WARNING.reversed(),
        ));
        line.push_span("  ");
    }
    // Old data must not say that all is well now.
    line.push_span(match (state.frame(), &state.offline) {
        _ if state.ended && state.past.is_none() => Span::styled("The system has ended", WARNING),
        (_, Some(error)) => Span::styled(format!("Not connected: {error}"), WRONG),
        (None, _) => Span::styled("Not checked yet", FAINT),
        (Some(Frame { health, .. }), _) if health.status == "well" => {
            let all_ran = health.checks.iter().all(|check| check.status == "well");
            Span::styled(health.text.clone(), if all_ran { WELL } else { WARNING })
        }
        (Some(Frame { health, .. }), _) => {
            let level = Level::of_problem(health.severity);
            Span::styled(
                format!("{}{}", level.prefix(), health.text),
                level.style().bold(),
            )
        }
    });
    line
}

/// Returns the first line, wrapped, because the text of an error is at its end.
pub fn first_lines(state: &State, width: usize) -> Vec<Line<'static>> {
    let mut start = first_line(state);
    let verdict = start.spans.pop().unwrap_or_default();
    let indent = start.width();
    let room = width.saturating_sub(indent).max(NARROWEST_VERDICT);
    let mut lines = vec![start];
    for (index, part) in wrap(&verdict.content, room).into_iter().enumerate() {
        if index > 0 {
            lines.push(" ".repeat(indent).into());
        }
        lines[index].push_span(Span::styled(part, verdict.style));
    }
    lines
}

pub fn problems(frame: &Frame) -> impl Iterator<Item = Line<'static>> {
    frame
        .health
        .problems
        .iter()
        .zip(1..)
        .map(|(problem, number)| {
            let level = Level::of_problem(problem.severity);
            let mut label = format!("{number}/{}  ", frame.health.problem_count);
            if problem.text != frame.health.text {
                label += &format!("{}{}  ", level.prefix(), problem.text);
            }
            let mut line = Line::from(Span::styled(label, level.style()));
            line.push_span(problem.detail.clone());
            line.push_span(circumstances(frame, problem).dim());
            line
        })
}

/// Returns the totals, in as many lines as they need.
pub fn figures(state: &State, frame: &Frame, width: usize) -> Vec<Line<'static>> {
    let totals = &frame.totals;
    let sampled = if state.is_sampled() { " (sampled)" } else { "" };
    let plural = |number: u64, noun| {
        format!(
            "{} {noun}{}",
            count(number),
            if number == 1 { "" } else { "s" }
        )
    };
    let figures = [
        Some(plural(totals.actors, "actor")),
        Some(format!("{} messages/s", rate(totals.rate))),
        failures::total(frame),
        Some(format!("{} waiting", count(totals.mail))),
        totals
            .handling
            .as_ref()
            .map(|times| format!("99 % within {}{sampled}", time(times.p99))),
        totals
            .busy
            .map(|busy| format!("workers {:.0} % busy", busy * 100.0)),
        Some(plural(totals.restarts, "restart")),
        Some(format!("{} lost", count(totals.lost))),
        frame.process.as_ref().map(memory),
        frame
            .process
            .as_ref()
            .map(|process| format!("CPU {:.2} cores", process.cpu)),
        (!state.has_metrics()).then(|| "metrics are off".to_owned()),
    ];
    let mut lines: Vec<Line<'_>> = Vec::new();
    for figure in figures.into_iter().flatten().map(Span::raw) {
        match lines.last_mut() {
            Some(line) if line.width() + 3 + figure.width() <= width => {
                line.extend(["   ".into(), figure])
            }
            _ => lines.push(figure.into()),
        }
    }
    lines
}

fn memory(process: &Process) -> String {
    let mut text = format!("memory {}", bytes(process.memory));
    if let Some(limit) = process.memory_limit {
        text += &format!(" of {}", bytes(limit));
    }
    // An allocator makes smaller changes all the time.
    if process.memory_growth.unsigned_abs() > process.memory / 100 {
        text += &format!(" ({} in 1 min)", signed(process.memory_growth, bytes));
    }
    text
}

/// Returns the rates of the history as bars: red with critical problems, yellow with warnings or
/// crashes.
pub fn strip(state: &State, width: usize) -> Line<'static> {
    let (Some(first), Some(last)) = (state.points.first(), state.points.last()) else {
        return Line::default();
    };
    let start = format!("{:<9}", format!("-{}", time(last.at - first.at)));
    let peak = |points: &[Point]| points.iter().map(|point| point.rate).fold(0.0, f64::max);
    let highest = peak(&state.points).max(1.0);
    let end = format!(" now  top {}/s", rate(highest));
    let columns = width
        .saturating_sub(start.len() + end.len())
        .clamp(1, state.points.len());
    let mut line = Line::from(start.dim());
    for column in 0..columns {
        let bound = |column| column * state.points.len() / columns;
        let points = &state.points[bound(column)..bound(column + 1)];
        let worst = points
            .iter()
            .filter(|point| point.problems > 0)
            .map(|point| Level::of_problem(point.severity))
            .max();
        let style = if let Some(level) = worst {
            level.style()
        } else if points.iter().any(|point| point.crashes > 0) {
            WARNING
        } else {
            PLAIN.cyan()
        };
        line.push_span(
            if points.iter().any(|point| Some(point.n) == state.moment) {
                "┃".bold()
            } else {
                Span::styled(BARS[(peak(points) / highest * 7.0).round() as usize], style)
            },
        );
    }
    line.push_span(end.dim());
    line
}

pub fn tabs(state: &State) -> Line<'static> {
    let tab = |((page, name), key)| {
        let style = if page == state.place.page {
            PLAIN.cyan().reversed()
        } else {
            FAINT
        };
        Span::styled(format!(" {key} {name} "), style)
    };
    TABS.into_iter().zip(1..).map(tab).collect()
}
