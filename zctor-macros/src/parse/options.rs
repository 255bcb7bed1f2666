//! The options of `#[actor(…)]`.

use proc_macro2::{Ident, TokenStream};
use syn::{Lit, Path};

use super::appends::appends;
use super::list::{Form, Named, entries};
use super::value;
use crate::diag::{Message, Report};
use crate::model::declared::Options;
use crate::tokens::compact;
use crate::wording::near::nearest;
use crate::wording::{durable, options as say, remote, replicated, worker};

/// Reads all options. Invalid ones are reported, and have no value.
pub(crate) fn options(tokens: TokenStream, report: &mut Report) -> Options {
    each_option(tokens, say::not_an_option, option, report)
}

/// Calls `read` for each option that has a name, and reports the others.
pub(super) fn each_option(
    tokens: TokenStream,
    nameless: fn() -> Message,
    read: fn(Named<'_>, &mut Options, &mut Report),
    report: &mut Report,
) -> Options {
    let mut options = Options::default();
    for entry in entries(tokens, report) {
        if let Some(option) = entry.named() {
            read(option, &mut options, report);
        } else {
            options.uncertain = true;
            report.on(entry.tokens, nameless());
        }
    }
    options
}

fn option(it: Named<'_>, options: &mut Options, report: &mut Report) {
    match it.key.to_string().as_str() {
        "remote" => it.set(
            &mut options.remote,
            report,
            crate_path(remote::remote_with_value),
        ),
        "replicated" => it.set(
            &mut options.replicated,
            report,
            crate_path(replicated::with_value),
        ),
        "durable" => it.set(
            &mut options.durable,
            report,
            crate_path(durable::with_value),
        ),
        "worker" => it.set(&mut options.worker, report, flag(worker::with_value)),
        "evolvable" => it.set(
            &mut options.evolvable,
            report,
            flag(remote::evolvable_with_value),
        ),
        "unknown_fields" => it.set(&mut options.unknown_fields, report, unknown_fields),
        "appends" => it.set(&mut options.appends, report, appends),
        "double" => it.set(&mut options.double, report, |it, report| {
            Some(double(it, report))
        }),
        "key" | "idle" | "max_active" => super::keyed::option(it, &mut options.keying, report),
        name if say::OPTIONS.contains(&name) => shared_option(it, options, report),
        name => {
            options.uncertain = true;
            report.at(it.key.span(), say::unknown(name));
            // The tables are declared anyway, so that their uses cause no further errors.
            if nearest(name, &["appends"]).is_some() {
                it.set(&mut options.appends, &mut Report::discarded(), appends);
            }
        }
    }
}

/// Reads an option that actors and supervisors share.
pub(super) fn shared_option(it: Named<'_>, options: &mut Options, report: &mut Report) {
    let key = it.key.to_string();
    let name =
        |value: &_, report: &mut _| value::name(value, &|it| format!("{key} = {it}"), report);
    match key.as_str() {
        "mailbox" => it.assign(&mut options.mailbox, report, value::mailbox),
        "overflow" => it.assign(&mut options.overflow, report, value::overflow),
        "thread" => it.assign(&mut options.thread, report, value::thread),
        "on_error" => it.assign(&mut options.on_error, report, super::handling::on_error),
        "timeout" => it.assign(&mut options.timeout, report, |value, report| {
            value::time_limit(value, &|it| format!("timeout = \"{it}\""), report)
        }),
        "handle" => it.assign(&mut options.handle, report, name),
        "trait" => it.assign(&mut options.interface, report, name),
        _ => it.assign(&mut options.root, report, value::path),
    }
}

/// Returns the reader of an option without a value.
fn flag(with_value: fn() -> Message) -> impl Fn(Named<'_>, &mut Report) -> Option<()> {
    move |option, report| {
        if !matches!(option.form, Form::Word) {
            report.on(option.tokens, with_value());
        }
        Some(())
    }
}

/// Returns the reader of an option such as `remote`, or `remote(crate = path)`.
fn crate_path(malformed: fn() -> Message) -> impl Fn(Named<'_>, &mut Report) -> Option<Path> {
    move |option, report| {
        if let Form::List(inner) = option.form
            && let [only] = entries(inner.clone(), report).as_slice()
            && let Some(path) = only.value_of("crate")
        {
            return value::path(path, report);
        }
        flag(malformed)(option, report);
        None
    }
}

fn unknown_fields(option: Named<'_>, report: &mut Report) -> Option<()> {
    if !matches!(option.form, Form::Value(value) if compact(value) == "keep") {
        report.on(option.tokens, durable::unknown_fields_value());
    }
    Some(())
}

/// Reads `double = Name`. Without a valid name, the double gets its default name.
fn double(option: Named<'_>, report: &mut Report) -> Option<Ident> {
    let name = match option.form {
        Form::Word => return None,
        Form::Missing => {
            report.at(option.key.span(), say::double_without_value());
            return None;
        }
        _ => option.value(report)?,
    };
    if let Ok(Lit::Bool(truth)) = syn::parse2(name.clone()) {
        report.on(name, say::double_with_a_truth(truth.value));
        return None;
    }
    value::name(name, &|name| format!("double = {name}"), report)
}
