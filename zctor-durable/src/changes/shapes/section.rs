//! [`Section`]: what the file knows about one key, state, message, reply, error or table.

use std::collections::{BTreeMap, BTreeSet};

pub(super) use crate::base::percent::{escape, unescape};

pub(super) type Sections = BTreeMap<Subject, Section>;

/// The parts of a type by their paths. A path is [`ROOT`], and steps such as `.field`, `/Variant` and `[]`.
pub(super) type Shape = BTreeMap<String, Part>;

pub(super) const ROOT: &str = "$";
pub(super) const STEPS: [char; 3] = ['.', '/', '['];

/// The default of a field that differs from call to call, or may differ from day to day.
pub(super) const VARIES: &str = "varies";
/// The default of a field that is not written while it has that value.
pub(super) const UNSEEN: &str = "unseen";

/// Both names are [escaped](escape).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Subject {
    /// The stored name of the enum.
    pub(super) owner: String,
    /// The tag of a variant, or the name of a table. It is empty for a key and a state.
    pub(super) name: String,
    pub(super) role: Role,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Key,
    State,
    Message,
    Reply,
    Error,
    Table,
}

impl Role {
    pub(super) const ALL: [Role; 6] = [
        Role::Key,
        Role::State,
        Role::Message,
        Role::Reply,
        Role::Error,
        Role::Table,
    ];

    pub(super) fn word(self) -> &'static str {
        match self {
            Role::Key => "key",
            Role::State => "state",
            Role::Message => "message",
            Role::Reply => "reply",
            Role::Error => "error",
            Role::Table => "table",
        }
    }

    pub(super) fn values(self) -> &'static str {
        match self {
            Role::Key => "keys",
            Role::State => "states",
            Role::Message => "messages",
            Role::Reply | Role::Error => "replies",
            Role::Table => "rows",
        }
    }

    pub(super) fn is_reply(self) -> bool {
        matches!(self, Role::Reply | Role::Error)
    }
}

impl Subject {
    pub(super) fn new(owner: &str, role: Role, name: &str) -> Subject {
        Subject {
            owner: escape(owner),
            name: escape(name),
            role,
        }
    }

    pub(super) fn noun(&self) -> String {
        let word = self.role.word();
        match self.role {
            Role::Key | Role::State => format!("the {word}"),
            Role::Message | Role::Table => format!("the {word} `{}`", self.name),
            Role::Reply | Role::Error => format!("the {word} of `{}`", self.name),
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct Section {
    /// The program no longer has it, but a store may.
    pub(super) is_removed: bool,
    pub(super) is_query: bool,
    pub(super) keeps_unknown_fields: bool,
    /// Of a state or a view.
    pub(super) version: Option<u32>,
    pub(super) shape: Shape,
    /// JSON.
    pub(super) samples: Vec<String>,
    /// Some of the values that the test has stored or sent, as JSON.
    pub(super) stored: Vec<String>,
    pub(super) earlier: Vec<Earlier>,
    /// It had a default or an alias when the file began, so a store may have values that need them.
    pub(super) has_unknown_past: bool,
    pub(super) columns: BTreeMap<String, SqlColumn>,
    /// The columns that stay in the database without a field.
    pub(super) earlier_columns: BTreeMap<String, SqlColumn>,
    pub(super) indexes: BTreeSet<String>,
    /// The digest of a view's rows for the samples of the state.
    pub(super) rows: Option<String>,
}

#[derive(Clone, PartialEq)]
pub(super) struct SqlColumn {
    pub(super) of: String,
    pub(super) is_nullable: bool,
}

/// A sample of a release before the file's.
#[derive(Clone)]
pub(super) struct Earlier {
    pub(super) version: Option<u32>,
    pub(super) sample: String,
    /// The result of its upgrade to the section's version, unless that varies.
    pub(super) upgraded: Option<String>,
}

#[derive(Clone, Default, PartialEq)]
pub(super) struct Part {
    /// Such as `u32`, `struct` or `list`. The names of Rust types are left out, because no store has them.
    pub(super) kind: String,
    pub(super) is_optional: bool,
    /// The type may have more values than the shape shows.
    pub(super) is_unchecked: bool,
    pub(super) denies_unknown: bool,
    /// A variant with `#[serde(other)]`.
    pub(super) is_other: bool,
    /// A field with `skip_serializing_if`.
    pub(super) is_omitted: bool,
    /// The field is not written while it has its default. The file does not keep this.
    pub(super) omits_default: bool,
    /// A `HashSet` in a key or a command.
    pub(super) is_unordered: bool,
    /// [Escaped](escape).
    pub(super) aliases: BTreeSet<String>,
    /// JSON for a constant, and otherwise words such as [`VARIES`].
    pub(super) default: Option<String>,
}

/// Returns the path of the parent, and the last step.
pub(super) fn split_path(path: &str) -> (&str, &str) {
    path.split_at(path.rfind(STEPS).unwrap_or(0))
}

/// Returns the name of the field or the variant at a path.
pub(super) fn name_at(path: &str) -> Option<&str> {
    split_path(path).1.strip_prefix(['.', '/'])
}
