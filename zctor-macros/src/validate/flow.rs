//! Validation of `#[breaker]`, `#[limit]`, `#[batch]`, `#[latest]`, `#[every]` and `#[idempotent]`.

use std::time::Duration;

use proc_macro2::{Ident, TokenStream};
use syn::{ItemEnum, Lit};

use super::attributes;
use crate::diag::Report;
use crate::model::actor::{Batching, Breaker, Latest, Limit};
use crate::model::declared::{LatestMark, LimitMark, Marks, Settings, Value};
use crate::model::generics::Generics;
use crate::model::names::unraw;
use crate::model::time::Time;
use crate::wording::flow as say;

pub(super) fn check(item: &ItemEnum, marks: &[Marks], report: &mut Report) {
    let actor = unraw(&item.ident);
    for (variant, marks) in item.variants.iter().zip(marks) {
        ticks(variant, marks, &actor, report);
        let name = unraw(&variant.ident);
        breakers(marks, &name, report);
        limits(marks, &name, report);
        batches(variant, marks, &name, report);
        latests(variant, marks, &name, report);
        if let (Some(given), None, false) = (&marks.idempotent, &marks.reply, marks.uncertain) {
            report.at(given.at, say::idempotent_tell(&name));
        }
    }
}

fn ticks(variant: &syn::Variant, marks: &Marks, actor: &str, report: &mut Report) {
    let Some(every) = &marks.every else {
        return;
    };
    let name = unraw(&variant.ident);
    if !variant.fields.is_empty() {
        report.on(&variant.fields, say::tick_with_fields(&name, actor));
    }
    if let Some(reply) = &marks.reply {
        report.at(every.at, say::tick_here(&name));
        report.at(reply.at, say::tick_with_reply(&name));
    }
}

/// Returns the period of the ticks, if the message can be a tick.
pub(super) fn period(variant: &syn::Variant, marks: &Marks) -> Option<Time> {
    let period = marks.every.as_ref()?.value.clone()?;
    (variant.fields.is_empty() && marks.reply.is_none()).then_some(period)
}

/// Returns the value of an option, if it is an integer literal.
fn number(settings: &Settings, name: &str) -> Option<u64> {
    match &settings.given(name)?.value {
        Some(Value::Number(tokens)) => literal(tokens),
        _ => None,
    }
}

fn literal(tokens: &TokenStream) -> Option<u64> {
    match syn::parse2(tokens.clone()) {
        Ok(Lit::Int(number)) => number.base10_parse().ok(),
        _ => None,
    }
}

fn breakers(marks: &Marks, name: &str, report: &mut Report) {
    let Some(breaker) = &marks.breaker else {
        return;
    };
    if marks.reply.is_none() && !marks.uncertain {
        report.at(breaker.at, say::breaker_of_a_tell(name));
    }
    let Some(settings) = &breaker.value else {
        return;
    };
    let (calls, time) = (settings.given("calls"), settings.given("time"));
    if let (Some(calls), Some(time)) = (calls, time) {
        report.at(calls.at, say::window_here("calls"));
        report.at(time.at, say::two_windows());
    }
    let window = calls.or(time);
    match (window, settings.given("failures")) {
        (Some(_), Some(failures)) => report.at(failures.at, say::failures_with_a_window()),
        (Some(_), None) => {}
        (None, _) if settings.uncertain => {}
        (None, _) => {
            for key in ["minimum", "rate", "slow_rate"] {
                if let Some(given) = settings.given(key) {
                    report.at(given.at, say::without_a_window(key));
                }
            }
        }
    }
    if let (Some(_), Some(rate), None) =
        (window, settings.given("slow_rate"), settings.given("slow"))
        && !settings.uncertain
    {
        report.at(rate.at, say::slow_rate_without_slow());
    }
    if let Some((minimum, calls)) = minimum_beyond_calls(settings)
        && let Some(given) = settings.given("minimum")
    {
        report.at(given.at, say::minimum_beyond_calls(minimum, calls));
    }
    if let Some((trials, successes)) = trials_beyond_successes(settings)
        && let Some(given) = settings.given("trials")
    {
        report.at(given.at, say::trials_beyond_successes(trials, successes));
    }
}

/// Returns `minimum` and `calls`, if the window never has that many calls.
fn minimum_beyond_calls(settings: &Settings) -> Option<(u64, u64)> {
    let both = (number(settings, "minimum")?, number(settings, "calls")?);
    (both.0 > both.1).then_some(both)
}

/// Returns `trials` and `successes`, if fewer calls close the breaker.
fn trials_beyond_successes(settings: &Settings) -> Option<(u64, u64)> {
    let successes = match settings.given("successes") {
        Some(_) => number(settings, "successes")?,
        // The default.
        None => 3,
    };
    let trials = number(settings, "trials")?;
    (trials > successes).then_some((trials, successes))
}

/// Returns the validated circuit breaker of an ask.
pub(super) fn breaker(marks: &Marks, generics: &Generics) -> Option<Breaker> {
    let given = marks.breaker.as_ref()?;
    let declared = given.value.as_ref()?;
    let beyond = minimum_beyond_calls(declared).or(trials_beyond_successes(declared));
    if marks.reply.is_none() || declared.uncertain || beyond.is_some() {
        return None;
    }
    let mut settings = Vec::new();
    let mut ignore = None;
    for setting in declared.all.iter().filter(|it| it.name != "shared") {
        match setting.value.clone()? {
            Value::Path(path) => ignore = Some(path),
            value => settings.push((setting.name, value)),
        }
    }
    Some(Breaker {
        at: given.at,
        settings,
        ignore,
        is_shared: declared.given("shared").is_some(),
        known: are_known(declared, generics),
    })
}

/// Returns true if no value names a generic parameter of the enum, so that all are known where it is declared.
fn are_known(settings: &Settings, generics: &Generics) -> bool {
    settings.all.iter().all(|setting| match &setting.value {
        Some(Value::Number(path) | Value::Duration(Time::Constant { path, .. })) => {
            !generics.occur_in(path)
        }
        _ => true,
    })
}

fn limits(marks: &Marks, name: &str, report: &mut Report) {
    let Some(limit) = &marks.limit else {
        return;
    };
    if marks.internal.is_some() {
        report.at(limit.at, say::limit_of_an_internal(name));
    }
    let Some(LimitMark { count, settings }) = &limit.value else {
        return;
    };
    let (Some(count), false) = (count, settings.uncertain) else {
        return;
    };
    let Some(per) = settings.given("per") else {
        report.at(limit.at, say::limit_without_per(&count.to_string()));
        return;
    };
    match rate_error(count, settings) {
        Some(RateError::TooFast) => report.at(per.at, say::too_fast()),
        Some(RateError::TooSlow) => report.at(per.at, say::too_slow()),
        None => {}
    }
}

/// The reason why a rate is out of range.
enum RateError {
    TooFast,
    TooSlow,
}

fn rate_error(count: &TokenStream, settings: &Settings) -> Option<RateError> {
    let Some(Value::Duration(per)) = &settings.given("per")?.value else {
        return None;
    };
    let count = literal(count)?;
    let interval = per.known()?.as_nanos().checked_div(u128::from(count))?;
    let burst = number(settings, "burst").unwrap_or(count);
    if interval < 100 {
        return Some(RateError::TooFast);
    }
    let whole = interval.saturating_mul(u128::from(burst));
    (whole > u128::from(u64::MAX / 4)).then_some(RateError::TooSlow)
}

/// Returns the validated rate limit. An invalid one is replaced by one with the same methods.
pub(super) fn limit(marks: &Marks, generics: &Generics) -> Option<Limit> {
    let given = marks.limit.as_ref()?;
    let LimitMark { count, settings } = given.value.as_ref()?;
    if marks.internal.is_some() {
        return None;
    }
    let value = |name: &str| {
        settings
            .given(name)
            .and_then(|setting| setting.value.as_ref())
    };
    let sound = !settings.uncertain
        && value("per").is_some()
        && count
            .as_ref()
            .is_some_and(|count| rate_error(count, settings).is_none());
    let per = match value("per") {
        Some(Value::Duration(per)) if sound => per.clone(),
        _ => Time::seconds(1),
    };
    let count = match count {
        Some(count) if sound => count.clone(),
        _ => quote::quote!(1),
    };
    let burst = match value("burst") {
        Some(Value::Number(burst)) if sound => Some(burst.clone()),
        _ => None,
    };
    Some(Limit {
        at: given.at,
        per,
        waits: matches!(value("overflow"), Some(Value::Word("wait"))),
        is_shared: value("shared").is_some(),
        known: !generics.occur_in(&count) && are_known(settings, generics),
        count,
        burst,
    })
}

fn batches(variant: &syn::Variant, marks: &Marks, name: &str, report: &mut Report) {
    let Some(batch) = &marks.batch else {
        return;
    };
    if let Some(priority) = marks
        .priority
        .as_ref()
        .filter(|given| given.value == Some(true))
    {
        report.at(batch.at, say::batch_here(name));
        report.at(priority.at, say::batch_with_priority(name));
    }
    if let Some(every) = &marks.every {
        report.at(batch.at, say::batch_here(name));
        report.at(every.at, say::batch_with_every(name));
    }
    if has_conditions(variant) {
        report.on(&variant.fields, say::batch_with_conditions(name));
    }
    if let Some(reply) = &marks.reply
        && reply.value.as_ref().is_some_and(|reply| reply.deferred)
    {
        report.at(reply.at, say::deferred_in_a_batch(name));
    }
}

fn has_conditions(variant: &syn::Variant) -> bool {
    let mut fields = variant.fields.iter();
    fields.any(|field| !attributes::cfg(&field.attrs).is_empty())
}

/// Returns the settings of a batched message. An invalid size is replaced, so that the signature of
/// the handler stays correct.
pub(super) fn batch(
    variant: &syn::Variant,
    marks: &Marks,
    generics: &Generics,
    parameter: Ident,
) -> Option<Batching> {
    let given = marks.batch.as_ref()?;
    if has_conditions(variant) {
        return None;
    }
    let value = |name: &str| given.value.as_ref()?.given(name)?.value.as_ref();
    let max = match value("max") {
        Some(Value::Number(max)) => max.clone(),
        _ => quote::quote!(100),
    };
    let within = match value("within") {
        Some(Value::Duration(within)) => within.clone(),
        _ => Time::Known(Duration::from_millis(10)),
    };
    Some(Batching {
        at: given.at,
        known: given
            .value
            .as_ref()
            .is_none_or(|it| are_known(it, generics)),
        max,
        within,
        parameter,
    })
}

fn latests(variant: &syn::Variant, marks: &Marks, name: &str, report: &mut Report) {
    let Some(latest) = &marks.latest else {
        return;
    };
    if let Some(reply) = &marks.reply {
        report.at(latest.at, say::latest_here(name));
        report.at(reply.at, say::latest_of_an_ask(name));
    }
    if marks.every.is_some() {
        report.at(latest.at, say::latest_of_a_tick(name));
    } else if marks.internal.is_some() {
        report.at(latest.at, say::latest_of_an_internal(name));
    }
    let Some(LatestMark { by: Some(by) }) = &latest.value else {
        return;
    };
    let fields = field_names(variant);
    let fields: Vec<&str> = fields.iter().map(String::as_str).collect();
    let wanted = field_name(by);
    match (field(variant, by), variant.fields.iter()) {
        (None, _) => report.on(by, say::unknown_field(name, &wanted, &fields)),
        (Some(at), mut all) => {
            let conditional = all
                .nth(at)
                .is_some_and(|field| !attributes::cfg(&field.attrs).is_empty());
            if conditional {
                report.on(by, say::latest_by_a_conditional(name, &wanted));
            }
        }
    }
}

fn field_names(variant: &syn::Variant) -> Vec<String> {
    let mut names = Vec::new();
    for (at, field) in variant.fields.iter().enumerate() {
        names.push(match &field.ident {
            Some(name) => unraw(name),
            None => at.to_string(),
        });
    }
    names
}

fn field_name(by: &TokenStream) -> String {
    let name = syn::parse2::<Ident>(by.clone());
    name.map_or_else(|_| by.to_string(), |name| unraw(&name))
}

/// Returns the index of the key field.
fn field(variant: &syn::Variant, by: &TokenStream) -> Option<usize> {
    let wanted = field_name(by);
    field_names(variant).iter().position(|name| *name == wanted)
}

/// Returns the validated `#[latest]`.
pub(super) fn latest(variant: &syn::Variant, marks: &Marks) -> Option<Latest> {
    let LatestMark { by } = marks.latest.as_ref()?.value.as_ref()?;
    if marks.reply.is_some() || marks.internal.is_some() || marks.every.is_some() {
        return None;
    }
    let by = match by {
        Some(by) => Some(field(variant, by)?),
        None => None,
    };
    let of = by.and_then(|by| variant.fields.iter().nth(by));
    if of.is_some_and(|field| !attributes::cfg(&field.attrs).is_empty()) {
        return None;
    }
    Some(Latest { by })
}
