//! The options of `#[actor(…)]`.

use proc_macro2::{Ident, TokenStream};
use syn::{Lit, Path};

use super::assignment::{after_key, assigned, set};
use super::list::{Entry, Form, entries, split_missing_comma};
use super::value;
use crate::diag::{Message, Report};
use crate::model::declared::{Given, Options};
use crate::wording::near::nearest;
use crate::wording::{durable, keyed, options as say, remote, replicated, worker};

/// Reads all options. Invalid ones are reported, and have no value.
pub(crate) fn options(tokens: TokenStream, report: &mut Report) -> Options {
    let mut options = Options::default();
    each_option(tokens, report, |entry, report| {
        option(entry, &mut options, report);
    });
    options
}

/// Calls `read` for each option. Missing commas between options are reported.
pub(crate) fn each_option(
    tokens: TokenStream,
    report: &mut Report,
    mut read: impl FnMut(Entry, &mut Report),
) {
    for entry in entries(tokens) {
        let (first, mut rest) = split_missing_comma(entry);
        read(first, report);
        while let Some(entry) = rest {
            let (next, behind) = split_missing_comma(entry);
            if let Some(key) = &next.key {
                report.at(key.span(), say::missing_comma(&key.to_string()));
            }
            read(next, report);
            rest = behind;
        }
    }
}

fn option(entry: Entry, options: &mut Options, report: &mut Report) {
    let Some(key) = entry.key else {
        options.uncertain = true;
        report.on(entry.tokens, say::not_an_option());
        return;
    };
    if key == "remote" {
        let read = |whole: &_, report: &mut _| {
            crate_path(entry.form, whole, remote::remote_with_value, report)
        };
        return set(&mut options.remote, &key, Some(entry.tokens), report, read);
    }
    if key == "replicated" {
        let read = |whole: &_, report: &mut _| {
            crate_path(entry.form, whole, replicated::with_value, report)
        };
        return set(
            &mut options.replicated,
            &key,
            Some(entry.tokens),
            report,
            read,
        );
    }
    if key == "durable" {
        let read =
            |whole: &_, report: &mut _| crate_path(entry.form, whole, durable::with_value, report);
        return set(&mut options.durable, &key, Some(entry.tokens), report, read);
    }
    if key == "worker" {
        if !matches!(entry.form, Form::Word) {
            report.on(&entry.tokens, worker::with_value());
        }
        return set(&mut options.worker, &key, None, report, |_, _| None);
    }
    if key == "appends" {
        let read = |whole: &_, report: &mut _| super::appends::appends(entry.form, whole, report);
        return set(&mut options.appends, &key, Some(entry.tokens), report, read);
    }
    if key == "unknown_fields" {
        if !matches!(&entry.form, Form::Value(value) if value::compact(value) == "keep") {
            report.on(&entry.tokens, durable::unknown_fields_value());
        }
        return set(&mut options.unknown_fields, &key, None, report, |_, _| None);
    }
    if key == "evolvable" {
        if !matches!(entry.form, Form::Word) {
            report.on(&entry.tokens, remote::evolvable_with_value());
        }
        return set(&mut options.evolvable, &key, None, report, |_, _| None);
    }
    if keyed::OPTIONS.contains(&key.to_string().as_str()) {
        return super::keyed::option(&key, entry.form, entry.tokens, &mut options.keying, report);
    }
    if !say::OPTIONS.contains(&key.to_string().as_str()) {
        options.uncertain = true;
        report.at(key.span(), say::unknown(&key.to_string()));
        // The tables are declared anyway, so that their uses cause no further errors.
        if options.appends.is_none() && nearest(&key.to_string(), &["appends"]).is_some() {
            let value =
                super::appends::appends(entry.form, &entry.tokens, &mut Report::discarded());
            options.appends = Some(Given {
                at: key.span(),
                value,
            });
        }
        return;
    }
    if key == "double" {
        return double(&key, entry.form, entry.tokens, options, report);
    }
    shared_option(key, entry.form, entry.tokens, options, report);
}

/// Reads the path of an option such as `remote(crate = path)`. Returns `None` for any other form.
fn crate_path(
    form: Form,
    whole: &TokenStream,
    malformed: fn() -> Message,
    report: &mut Report,
) -> Option<Path> {
    let inner = match form {
        Form::Word => return None,
        Form::List(inner) => entries(inner),
        _ => Vec::new(),
    };
    if let [
        Entry {
            key: Some(key),
            form: Form::Value(path),
            ..
        },
    ] = inner.as_slice()
        && key == "crate"
    {
        return value::path(path, report);
    }
    report.on(whole, malformed());
    None
}

/// Reads `double`, or `double = Name`.
fn double(key: &Ident, form: Form, whole: TokenStream, options: &mut Options, report: &mut Report) {
    let tokens = match form {
        Form::Value(tokens) => tokens,
        Form::Word => TokenStream::new(),
        Form::Missing => {
            report.at(key.span(), say::double_without_value());
            TokenStream::new()
        }
        Form::List(inner) => {
            report.on(
                whole,
                say::in_parentheses("double", &value::compact(&inner)),
            );
            TokenStream::new()
        }
        Form::Other => {
            let value = after_key(whole);
            report.at(
                key.span(),
                say::missing_equals("double", &value::compact(&value)),
            );
            TokenStream::new()
        }
    };
    // An invalid name was reported above; the double is generated with its default name.
    let read = |tokens: &TokenStream, report: &mut Report| {
        if tokens.is_empty() {
            return Some(None);
        }
        if let Ok(Lit::Bool(truth)) = syn::parse2(tokens.clone()) {
            report.on(tokens, say::double_with_a_truth(truth.value));
            return Some(None);
        }
        let paste = |name: &str| format!("double = {name}");
        Some(value::name(tokens, &paste, report))
    };
    set(&mut options.double, key, Some(tokens), report, read);
}

/// Reads an option that actors and supervisors share.
pub(super) fn shared_option(
    key: Ident,
    form: Form,
    whole: TokenStream,
    options: &mut Options,
    report: &mut Report,
) {
    let name = key.to_string();
    let tokens = assigned(&key, form, whole, report);
    let paste = |value: &str| format!("{name} = {value}");
    match name.as_str() {
        "mailbox" => set(&mut options.mailbox, &key, tokens, report, value::mailbox),
        "overflow" => set(&mut options.overflow, &key, tokens, report, value::overflow),
        "thread" => set(&mut options.thread, &key, tokens, report, value::thread),
        "on_error" => set(
            &mut options.on_error,
            &key,
            tokens,
            report,
            super::handling::on_error,
        ),
        "timeout" => {
            let paste = |value: &str| format!("timeout = \"{value}\"");
            set(
                &mut options.timeout,
                &key,
                tokens,
                report,
                |value, report| value::time_limit(value, &paste, report),
            );
        }
        "handle" => set(
            &mut options.handle,
            &key,
            tokens,
            report,
            |value, report| value::name(value, &paste, report),
        ),
        "trait" => set(
            &mut options.interface,
            &key,
            tokens,
            report,
            |value, report| value::name(value, &paste, report),
        ),
        _ => set(&mut options.root, &key, tokens, report, value::path),
    }
}
