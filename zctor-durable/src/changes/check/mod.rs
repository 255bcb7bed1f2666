//! The check of a real store: reads all of it with this program's decoders, without joining or writing.
//!
//! The user's start function fills `program.rs`. `run.rs` then pages through each enum, and
//! `sample/record.rs` judges its keys and states. `views.rs` compares rows, `messages.rs` decodes the waiting
//! messages, and `report.rs` keeps and words the results.

mod kept;
mod messages;
pub(crate) mod program;
pub(crate) mod report;
pub(crate) mod run;
mod views;
