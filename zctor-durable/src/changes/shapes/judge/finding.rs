//! [`Finding`]: one change, with its verdict.

use std::fmt;

use crate::changes::shapes::section::Role;

pub(super) const ANOTHER_MESSAGE: &str =
    "add another message beside this one, and send it from the release after that";

/// The worst comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::changes::shapes) enum Verdict {
    Breaking,
    Unchecked,
    OneWay,
    TwoSteps,
    /// Safe as long as the last release only edits the value around a kept field.
    InPlace,
    Safe,
}

pub(in crate::changes::shapes) struct Finding {
    pub(in crate::changes::shapes) verdict: Verdict,
    pub(super) change: String,
    effect: String,
    help: Option<String>,
}

impl Verdict {
    pub(super) fn of(self, change: impl Into<String>, effect: impl Into<String>) -> Finding {
        Finding {
            verdict: self,
            change: change.into(),
            effect: effect.into(),
            help: None,
        }
    }
}

impl Finding {
    pub(super) fn help(self, help: impl Into<String>) -> Finding {
        Finding {
            help: Some(help.into()),
            ..self
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verdict = match self.verdict {
            Verdict::Breaking => "breaking",
            Verdict::Unchecked => "unchecked",
            Verdict::OneWay => "one way",
            Verdict::TwoSteps => "two steps",
            Verdict::InPlace => "safe in place",
            Verdict::Safe => "safe",
        };
        writeln!(f, "{}\n  {verdict}: {}", self.change, self.effect)?;
        self.help
            .iter()
            .try_for_each(|help| writeln!(f, "  help: {help}"))
    }
}

/// Returns the way to make any change.
pub(super) fn way_out(role: Role) -> &'static str {
    match role {
        Role::Key => "move the states to a new enum with the new key",
        Role::State => {
            "raise the version with an upgrade (`DurableBuilder::version`), which is one way"
        }
        Role::Message | Role::Reply | Role::Error => ANOTHER_MESSAGE,
        Role::Table => "add an `Option` column of the new type beside this one",
    }
}

/// Returns the way to be rid of the values of earlier releases.
pub(super) fn forgetting(role: Role) -> String {
    let step = match role {
        Role::State => "run `Durable::rewrite_states` on each store with the last release",
        Role::Message => "wait until no store has such a tell, timer, job or dead letter",
        Role::Reply | Role::Error => "wait until their receipts have expired",
        Role::Key | Role::Table => "make sure that no store has such a row",
    };
    format!("{step}, and then delete the lines `earlier …` of this section in the file")
}
