//! Fails if an option of `#[actor]`, or an allowed pair of options, is in no program.

use crate::programs::{PROGRAMS, REMOTE_PROGRAMS};

/// The options that change only names, or belong to actors in a store or a replicated log.
const ELSEWHERE: [&str; 13] = [
    "appends",
    "crate",
    "default",
    "double",
    "durable",
    "handle",
    "method",
    "query",
    "replicated",
    "tag",
    "trait",
    "unknown_fields",
    "view",
];

/// The options of an ask and of a tell that the macro allows together, but for the pairs in `REFUSED`.
const OF_ASKS: &[&str] = &[
    "deferred",
    "timeout",
    "breaker",
    "overflow=wait",
    "overflow=reject",
    "shared",
    "batch",
    "priority",
    "idempotent",
];
const OF_TELLS: &[&str] = &[
    "overflow=wait",
    "overflow=reject",
    "shared",
    "batch",
    "priority",
    "latest",
];
const REFUSED: [[&str; 2]; 3] = [
    ["deferred", "batch"],
    ["overflow=wait", "overflow=reject"],
    ["batch", "priority"],
];

fn compact(text: &str) -> String {
    text.split_whitespace().collect()
}

#[test]
fn each_option_in_the_reference_is_in_a_program() {
    let reference = include_str!("../../zctor-macros/src/lib.rs");
    let tables = reference.split("///\n").filter(|paragraph| {
        paragraph.starts_with("/// | option of the enum |")
            || paragraph.starts_with("/// | attribute of a variant |")
    });
    let declared = String::from_iter(PROGRAMS.iter().chain(&REMOTE_PROGRAMS).flat_map(|program| {
        let attributes = program.variants.iter().map(|(_, attributes)| *attributes);
        attributes
            .chain([program.options])
            .map(|it| compact(it) + ";")
    }));
    let rows = tables
        .flat_map(str::lines)
        .filter_map(|line| line.strip_prefix("/// | `"));
    let mut checked = 0;
    for option in rows.filter_map(|row| row.split('`').next()) {
        let option = compact(option.trim_start_matches("#["));
        let is_word = |it: char| it.is_ascii_lowercase() || it == '_';
        let name = option.split(|it| !is_word(it)).next().unwrap();
        // The values of these options are words, each of which needs a program.
        let wanted = match name {
            "mailbox" | "overflow" | "thread" => {
                option.split(|it| !is_word(it) && it != '=').next().unwrap()
            }
            _ => name,
        };
        assert!(
            ELSEWHERE.contains(&name) || declared.contains(wanted),
            "no program has `{option}`"
        );
        checked += 1;
    }
    assert!(checked > 30, "the tables of the reference were not found");
}

#[test]
fn each_allowed_pair_of_options_is_on_a_variant() {
    let variants = Vec::from_iter(PROGRAMS[0].variants.iter().map(|(_, it)| compact(it)));
    for (options, is_ask) in [(OF_ASKS, true), (OF_TELLS, false)] {
        for (index, first) in options.iter().enumerate() {
            for second in &options[index + 1..] {
                let has_both = |it: &String| {
                    it.contains("reply") == is_ask && it.contains(first) && it.contains(second)
                };
                let is_refused = REFUSED.contains(&[first, second]);
                assert!(
                    is_refused || variants.iter().any(has_both),
                    "no variant has `{first}` and `{second}`"
                );
            }
        }
    }
}
