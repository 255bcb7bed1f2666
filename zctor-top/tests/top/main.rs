//! `zctor-top` against a real inspector. With `--features zctor-inspector/tracing` the tests of
//! flows expect flows, and without it the advice to switch them on.

mod command_line;
mod error_causes;
mod fixed_answers;
mod keyed;
mod screen;
mod support;
