//! The lines above each page: health, figures, the strip of the history, and tabs.

use ratatui::style::Stylize;
use ratatui::text::{Line, Span};

use super::sheet::{FAINT, PLAIN, WARNING, WELL, WRONG};
use crate::api::{Frame, Point};
use crate::state::{State, TABS};
use crate::text::{count, fit, rate, time};

const BARS: [&str; 8] = ["▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"];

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
        (Some(Frame { health, .. }), _) => Span::styled(health.text.clone(), WRONG.bold()),
    });
    line
}

pub fn problems(frame: &Frame) -> impl Iterator<Item = Line<'static>> {
    frame
        .health
        .problems
        .iter()
        .zip(1..)
        .map(|(problem, number)| {
            let mut line = Line::from(Span::styled(
                format!("{number}/{}  ", frame.health.problem_count),
                WRONG,
            ));
            if problem.text != frame.health.text {
                line.push_span(Span::styled(format!("{}  ", problem.text), WRONG));
            }
            line.push_span(problem.detail.clone());
            line.push_span(
                format!(
                    "  for {}; rule: {}",
                    time(frame.at - problem.since),
                    problem.rule
                )
                .dim(),
            );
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

/// Returns the rates of the history as bars: red with problems, yellow with crashes.
pub fn strip(state: &State, width: usize) -> Line<'static> {
    let (Some(first), Some(last)) = (state.points.first(), state.points.last()) else {
        return Line::default();
    };
    let start = format!("{:<9}", format!("-{}", time(last.at - first.at)));
    let end = " now";
    let columns = width
        .saturating_sub(start.len() + end.len())
        .clamp(1, state.points.len());
    let peak = |points: &[Point]| points.iter().map(|point| point.rate).fold(0.0, f64::max);
    let highest = peak(&state.points).max(1.0);
    let mut line = Line::from(start.dim());
    for column in 0..columns {
        let bound = |column| column * state.points.len() / columns;
        let points = &state.points[bound(column)..bound(column + 1)];
        let style = if points.iter().any(|point| point.problems > 0) {
            WRONG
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
