//! The checks of a user's types and handlers, which generated code calls at compile time.

mod error_text;
mod parameter_names;
mod types;

pub use self::error_text::{ErrorOf, NoText, TextByBox, TextByDebug, TextByDisplay, TextByError};
pub use self::parameter_names::{
    Checked, check_names, compare_names, is_part, refuse, refuse_query, refuse_view, replies_itself,
};
pub use self::types::{
    Again, Answer, AnswerOfAnAsk, KeyField, LatestKey, MessageField, Payload, RepeatedField, Sound,
    StateOf, Table, again, again_unvouched, by_key, hash_key, key, rows, same_key,
};

/// Checks the type of a field, with the span of that type.
pub const fn assert_payload<T: Payload>() {}

/// Checks the type of a reply, with the span of that type.
pub const fn assert_answer<T: Answer>() {}
