//! The enums of this process that declare errors, by which an `AskError::Failed` finds the `Display` of its error.
//!
//! `Failed(E)` has room for nothing else, and only generated code knows the traits of `E`. An enum is added with its
//! first cell, which every kind of handle has, so a message pays nothing. The list only grows, and is read without a
//! lock.

use std::any::{Any, TypeId};
use std::sync::OnceLock;

use crate::exit::poll_errors::{AnyError, Declared};
use crate::failure::Failure;
use crate::protocol::{Protocol, Variant};

struct Entry {
    protocol: TypeId,
    variants: &'static [Variant],
    next: OnceLock<Box<Entry>>,
}

static FIRST: OnceLock<Box<Entry>> = OnceLock::new();

/// Makes the errors of `P` known. It compiles to nothing if `P` declares none.
#[inline]
pub fn register<P: Protocol>() {
    if const { declares_errors(P::VARIANTS) } {
        add(TypeId::of::<P>(), P::VARIANTS);
    }
}

const fn declares_errors(mut variants: &[Variant]) -> bool {
    while let [first, rest @ ..] = variants {
        if first.error_text().is_some() {
            return true;
        }
        variants = rest;
    }
    false
}

fn add(protocol: TypeId, variants: &'static [Variant]) {
    let new = || {
        Box::new(Entry {
            protocol,
            variants,
            next: OnceLock::new(),
        })
    };
    let mut entry = FIRST.get_or_init(new);
    while entry.protocol != protocol {
        entry = entry.next.get_or_init(new);
    }
}

/// Returns `error` with its `Display`, if any enum knows that.
pub(crate) fn with_display(error: &dyn Any) -> Option<Declared<'_>> {
    let mut found = of_common_type(error);
    let entries = std::iter::successors(FIRST.get(), |entry| entry.next.get());
    // A generic enum knows only the bounds of its parameter, so another enum may know more of the same type.
    for variant in entries.flat_map(|entry| entry.variants) {
        let text = variant.error_text();
        match text.and_then(|text| text(AnyError::Declared(error))) {
            Some(known @ Declared::Error(..)) => return Some(known),
            Some(known @ Declared::Display(_)) => found = Some(known),
            Some(Declared::Debug(_)) | None => {}
        }
    }
    found
}

/// Knows the types that `AskError::map_err` often makes, and that no enum needs to declare.
fn of_common_type(error: &dyn Any) -> Option<Declared<'_>> {
    if let Some(failure) = error.downcast_ref::<Failure>() {
        return Some(Declared::Error(failure, failure.as_error()));
    }
    let text = error.downcast_ref::<String>().map(|it| it as _);
    let text = text.or_else(|| error.downcast_ref::<&str>().map(|it| it as _));
    text.map(Declared::Display)
}
