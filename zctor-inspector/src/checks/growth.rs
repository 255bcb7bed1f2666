//! The check for growth without bound: of mail, of actors and of memory.
//!
//! Healthy load grows too, so a rise is reported only if it is steady (`rise.rs`), and more load does
//! not explain it.

use super::facts::Facts;
use super::finding::{Finding, Key};
use super::rise::{Rise, STRIDES, VALUES};
use super::steady::Memory;
use crate::model::health::{Check, Severity};
use crate::model::kind::Kind;
use crate::model::text::{bytes, grouped, span};
use crate::model::trend::Trend;

/// The smallest rises that are reported. The inspector's own history grows by less than 16 MiB.
const MESSAGES: u64 = 20;
const ACTORS: u64 = 20;
const BYTES: [u64; 2] = [16 << 20, 48 << 20];
/// Memory that reaches its limit within so many seconds is critical.
const SOON: f64 = 300.0;

pub(super) fn findings(facts: &Facts<'_>, before: &Memory) -> Vec<Finding> {
    let mut growing = Vec::new();
    for (protocol, kind) in facts.kinds {
        growing.extend(mail(facts, before, protocol, kind));
        growing.extend(actors(facts, before, protocol, kind));
    }
    if let Some((memory, rise)) = memory(facts, before) {
        // The memory is a symptom of messages or actors that grow at a comparable pace.
        let causes = growing
            .iter_mut()
            .filter(|(_, cause)| cause.part() >= rise.part() / 2.0);
        match causes.max_by_key(|(_, cause)| cause.a_minute()) {
            Some((cause, _)) => {
                cause.detail = format!("{}; {}", cause.detail, memory.detail);
                cause.severity = memory.severity;
            }
            None => growing.push((memory, rise)),
        }
    }
    growing.into_iter().map(|(finding, _)| finding).collect()
}

/// Returns true if the problem with this key was last found with this stride.
fn is_reported(before: &Memory, key: &Key, stride: usize) -> bool {
    before.reported(key).is_some_and(|old| old.stride == stride)
}

fn mail(
    facts: &Facts<'_>,
    before: &Memory,
    protocol: &'static str,
    kind: &Kind,
) -> Option<(Finding, Rise)> {
    let key = Key::new(Check::Growth, protocol, "mail");
    let rise = STRIDES.into_iter().find_map(|stride| {
        let is_reported = is_reported(before, &key, stride);
        // More actors have more mail.
        let actors = Rise::of(&kind.actors, stride).map_or(0, Rise::total);
        Rise::steady(&kind.unbounded_mail, stride, MESSAGES + actors, is_reported)
    })?;
    let text = format!("the queued messages of {protocol} grow without bound");
    let detail = format!(
        "{} messages wait, {} more each minute",
        grouped(kind.unbounded_mail.latest()),
        grouped(rise.a_minute())
    );
    Some((warning(facts, key, rise, text, detail), rise))
}

fn actors(
    facts: &Facts<'_>,
    before: &Memory,
    protocol: &'static str,
    kind: &Kind,
) -> Option<(Finding, Rise)> {
    // Keys stop by themselves. If too many stay, the check of the memory reports them.
    if kind.is_keyed || kind.actors.latest() <= kind.expected_actors {
        return None;
    }
    let key = Key::new(Check::Growth, protocol, "actors");
    let rise = STRIDES.into_iter().find_map(|stride| {
        let is_reported = is_reported(before, &key, stride);
        let rise = Rise::steady(&kind.actors, stride, ACTORS, is_reported)?;
        (is_reported || is_leak(kind, rise)).then_some(rise)
    })?;
    let text = format!("the number of {protocol} actors grows without bound");
    let detail = format!(
        "{} are alive, {} more each minute; if that is ordinary, declare it with `expect_actors`",
        grouped(kind.actors.latest()),
        grouped(rise.a_minute())
    );
    Some((warning(facts, key, rise, text, detail), rise))
}

/// Tells a leak of actors from rising load. Leaked actors stay, and have no work.
fn is_leak(kind: &Kind, actors: Rise) -> bool {
    let totals = [&kind.spawned, &kind.handled].map(|trend| Rise::of(trend, actors.stride));
    let [Some(spawned), Some(handled)] = totals else {
        // Without metrics there is no way to tell.
        return true;
    };
    let staying = actors.total() as f64 / spawned.total().max(1) as f64;
    // The quietest steps of the first and the last third are compared, because either may have a burst.
    let [first, last] = [0, 6].map(|skipped| {
        let steps = handled.steps().skip(skipped).take(3);
        steps.min().unwrap_or(0) as f64
    });
    let has_more_work = (last - first) / last.max(1.0) >= actors.part() / 2.0;
    if actors.stride == STRIDES[0] {
        staying >= 0.5 && !has_more_work
    } else {
        // Leaked actors with a timer do have work, but hardly any actor exits.
        staying >= 0.9 || (staying >= 0.02 && !has_more_work)
    }
}

fn memory(facts: &Facts<'_>, before: &Memory) -> Option<(Finding, Rise)> {
    let key = Key::new(Check::Growth, None, "memory");
    let reported = before.reported(&key);
    let rise = STRIDES.into_iter().zip(BYTES).find_map(|(stride, least)| {
        let is_reported = is_reported(before, &key, stride);
        let rise = Rise::steady(facts.memory, stride, least, is_reported)?;
        // A burst of actors does not explain a leak that was there before it.
        (is_reported || !follows_load(facts, before, rise)).then_some(rise)
    })?;
    let now = facts.memory.latest();
    let mut detail = format!(
        "the process has {}, {} more each minute",
        bytes(now),
        bytes(rise.a_minute())
    );
    let left = facts.memory_limit.map(|limit| {
        let left = limit.saturating_sub(now) as f64 / rise.total() as f64 * rise.seconds();
        detail = format!("{detail}, and reaches its limit in {}", span(left));
        left
    });
    // The evidence for the suspect fades as the growth goes on.
    let suspect = reported.map_or_else(|| suspect(facts), |old| old.ties.concerns);
    if let (None, Some(busiest)) = (suspect, busiest(facts, rise)) {
        detail = format!("{detail}; {busiest} handles the most messages");
    }
    let text = match suspect {
        Some(kind) => format!("memory grows without bound while {kind} handles messages"),
        None => "memory grows without bound".to_owned(),
    };
    let mut finding = warning(facts, key, rise, text, detail);
    finding.ties.concerns = suspect;
    Some((
        finding.critical_if(left.is_some_and(|left| left < SOON)),
        rise,
    ))
}

/// Returns true if the memory grows only in proportion to actors whose growth is healthy.
fn follows_load(facts: &Facts<'_>, before: &Memory, memory: Rise) -> bool {
    let (mut last, mut total, mut grown) = (0, 0, 0.0);
    for (protocol, kind) in facts.kinds {
        if before
            .reported(&Key::new(Check::Growth, *protocol, "actors"))
            .is_some()
        {
            return false;
        }
        if let Some(actors) = Rise::of(&kind.actors, memory.stride) {
            (last, total) = (last + actors.last(), total + actors.total());
            grown += actors.part() * actors.last() as f64;
        }
    }
    total >= ACTORS && grown / last as f64 >= memory.part() / 2.0
}

/// Returns the kind whose messages came and went with the growth of the memory. The allocator does
/// not know actors, so this is evidence and not proof.
fn suspect(facts: &Facts<'_>) -> Option<&'static str> {
    fn changes(trend: &Trend) -> impl Iterator<Item = f64> + Clone {
        let pairs = trend.backwards().zip(trend.backwards().skip(1));
        pairs.map(|(later, earlier)| later as f64 - earlier as f64)
    }
    let memory: Vec<_> = changes(facts.memory).take(3 * VALUES).collect();
    let scores = facts.kinds.iter().map(|(protocol, kind)| {
        // A kind that is younger than the growth had no messages before.
        let messages = changes(&kind.handled).chain(std::iter::repeat(0.0));
        (*protocol, correlation(memory.iter().copied().zip(messages)))
    });
    let best = scores.max_by(|a, b| a.1.total_cmp(&b.1));
    best.filter(|(_, score)| *score >= 0.7)
        .map(|(kind, _)| kind)
}

/// Returns Pearson's coefficient, or 0 if one of the two series is constant.
fn correlation(pairs: impl Iterator<Item = (f64, f64)> + Clone) -> f64 {
    let count = pairs.clone().count() as f64;
    let sum = |term: &dyn Fn(f64, f64) -> f64| pairs.clone().map(|(x, y)| term(x, y)).sum::<f64>();
    let (mean_x, mean_y) = (sum(&|x, _| x) / count, sum(&|_, y| y) / count);
    let spread = sum(&|x, _| (x - mean_x).powi(2)) * sum(&|_, y| (y - mean_y).powi(2));
    if spread > 0.0 {
        sum(&|x, y| (x - mean_x) * (y - mean_y)) / spread.sqrt()
    } else {
        0.0
    }
}

fn busiest(facts: &Facts<'_>, rise: Rise) -> Option<&'static str> {
    let kinds = facts.kinds.iter().filter_map(|(protocol, kind)| {
        Some((Rise::of(&kind.handled, rise.stride)?.total(), *protocol))
    });
    let (messages, protocol) = kinds.max()?;
    (messages > 0).then_some(protocol)
}

fn warning(facts: &Facts<'_>, key: Key, rise: Rise, text: String, detail: String) -> Finding {
    Finding {
        severity: Severity::Warning,
        stride: rise.stride,
        ..Finding::new(key, facts.clock.now - rise.seconds(), text, detail)
    }
}
