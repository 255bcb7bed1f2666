//! [`CheckReport`]: the counts and a few examples of each cause. Its size does not grow with the store.

use std::collections::BTreeMap;
use std::fmt;
use std::process::ExitCode;
use std::sync::Arc;

use zctor::extend::guard::plain;

use super::kept::KeptFields;
use crate::backend::records::Address;
use crate::changes::sample::findings::wording;
use crate::changes::sample::record::{Cause, Mismatch};

/// A cause shows so many different errors, each with so many keys.
const SHOWN_ERRORS: usize = 5;
pub(super) const SHOWN_KEYS: usize = 3;
const SHOWN_VERSIONS: usize = 100;

/// The result of [`Store::check`](crate::Store::check). Print it, and exit with its
/// [`exit_code`](CheckReport::exit_code).
///
/// The text is for people, and may change. It has keys, and errors that can quote stored values.
///
/// # Examples
///
/// The SQLite file at `path` has a state of version 1, which the next release cannot upgrade:
///
/// ```
#[doc = include_str!("../../hidden_wallet.txt")]
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let name = format!("zctor-check-{}-{}", std::process::id(), fastrand::u64(..));
/// # let folder = std::env::temp_dir().join(name);
/// # std::fs::create_dir(&folder)?;
/// # let path = folder.join("wallets.db");
/// # let system = System::on_tokio()?;
/// # let store = Store::open(&system, &path).await?;
/// # let wallets = Wallet::durable(&store, |_| WalletState::default()).await?;
/// # wallets.get("alice").deposit(100).await?;
/// let report = Store::check(&system, &path, async |store| {
///     Wallet::durable_builder()
///         .version(2, |old, _| Err(format!("version {old} is no longer supported").into()))
///         .build(store, |_| WalletState::default())
///         .await
/// })
/// .await?;
///
/// assert!(!report.is_ok());
/// assert!(report.to_string().contains("version 1 is no longer supported"));
/// # system.shutdown().await?;
/// # _ = std::fs::remove_dir_all(folder);
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
#[must_use = "the check may have found problems; print the report, and use its `exit_code`"]
pub struct CheckReport {
    /// By their stored names.
    enums: BTreeMap<Arc<str>, EnumReport>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct EnumReport {
    pub(super) name: String,
    pub(super) coverage: Coverage,
    pub(super) states: u64,
    pub(super) messages: u64,
    versions: BTreeMap<u32, u64>,
    causes: BTreeMap<Subject, Examples>,
    /// The errors with which the start would refuse tables.
    pub(super) refusals: Vec<String>,
    /// They do not fail the check.
    pub(super) notes: Vec<String>,
    pub(super) kept: KeptFields,
}

#[derive(Clone, Debug, Default)]
pub(super) enum Coverage {
    #[default]
    Checked,
    /// Another program runs the enum.
    Foreign,
    /// With some of its keys.
    NotStarted(Vec<String>),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject {
    Record(Cause),
    /// The keys of waiting messages.
    Receivers,
    /// With their noun, such as "timers".
    Messages(&'static str),
}

#[derive(Clone, Debug, Default)]
struct Examples {
    count: u64,
    errors: Vec<Example>,
}

#[derive(Clone, Debug)]
struct Example {
    /// The error of the first key.
    error: String,
    pattern: String,
    keys: Vec<Address>,
}

impl CheckReport {
    /// Returns true if the check has found no problem. Notes are no problems.
    #[must_use]
    pub fn is_ok(&self) -> bool {
        self.problems() == 0
    }

    /// Returns success if the report [`is_ok`](CheckReport::is_ok), and failure otherwise.
    pub fn exit_code(&self) -> ExitCode {
        if self.is_ok() {
            ExitCode::SUCCESS
        } else {
            ExitCode::FAILURE
        }
    }

    /// Accepts that this program does not start the enum with this stored name, for example because another
    /// service shares the store. It has no effect on an enum that the program starts.
    pub fn ignore_enum(mut self, stored_name: &str) -> CheckReport {
        if let Some(report) = self.enums.get_mut(stored_name)
            && matches!(report.coverage, Coverage::NotStarted(_))
        {
            report.coverage = Coverage::Foreign;
        }
        self
    }

    pub(super) fn new() -> CheckReport {
        CheckReport {
            enums: BTreeMap::new(),
        }
    }

    pub(super) fn of(&mut self, kind: &Arc<str>) -> &mut EnumReport {
        self.enums
            .entry(Arc::clone(kind))
            .or_insert_with(|| EnumReport {
                name: plain(kind),
                ..EnumReport::default()
            })
    }

    fn problems(&self) -> usize {
        let count = |report: &EnumReport| {
            let is_missing = matches!(report.coverage, Coverage::NotStarted(_));
            report.causes.len() + report.refusals.len() + usize::from(is_missing)
        };
        self.enums.values().map(count).sum()
    }
}

impl EnumReport {
    pub(super) fn count_version(&mut self, version: u32) {
        if self.versions.len() < SHOWN_VERSIONS || self.versions.contains_key(&version) {
            *self.versions.entry(version).or_default() += 1;
        }
    }

    pub(super) fn has_version_below(&self, version: u32) -> bool {
        self.versions.range(..version).next().is_some()
    }

    pub(super) fn add_mismatch(&mut self, key: &Address, mismatch: Mismatch) {
        self.add(Subject::Record(mismatch.cause), key, &mismatch.error);
    }

    pub(super) fn add(&mut self, subject: Subject, key: &Address, error: &str) {
        let Examples { count, errors } = self.causes.entry(subject).or_default();
        *count += 1;
        let error = plain(error);
        let pattern = pattern_of(&error);
        if let Some(known) = errors.iter_mut().find(|known| known.pattern == pattern) {
            if known.keys.len() < SHOWN_KEYS && !known.keys.contains(key) {
                known.keys.push(key.clone());
            }
        } else if errors.len() < SHOWN_ERRORS {
            errors.push(Example {
                pattern,
                error,
                keys: vec![key.clone()],
            });
        }
    }

    pub(super) fn withdraw(&mut self, cause: Cause) {
        self.causes.remove(&Subject::Record(cause));
    }

    pub(super) fn totals(&self) -> String {
        format!(
            "{}: {}, {}",
            self.name,
            counted(self.states, "state"),
            counted(self.messages, "waiting message")
        )
    }

    fn write_findings(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.totals())?;
        for (version, count) in &self.versions {
            writeln!(f, "  version {version}: {}", counted(*count, "state"))?;
        }
        for refusal in &self.refusals {
            writeln!(f, "  problem: the start would fail, because {refusal}")?;
        }
        for (subject, Examples { count, errors }) in &self.causes {
            let (headline, remedy) = subject.wording(&self.name);
            writeln!(f, "  problem: {headline} ({count})")?;
            for Example { error, keys, .. } in errors {
                let keys = Vec::from_iter(keys.iter().map(Address::to_string));
                writeln!(f, "    {}: {error}", keys.join(", "))?;
            }
            writeln!(f, "    help: {remedy}")?;
            // The error for a field of the variant itself has its own remedy, which is another attribute.
            let lacks_field = errors.iter().any(|it| it.error.contains("missing field"));
            if lacks_field && matches!(subject, Subject::Messages(_)) {
                writeln!(
                    f,
                    "    help: give a new field of your own type `#[serde(default)]`"
                )?;
            }
        }
        write!(f, "{}", self.kept)?;
        self.notes
            .iter()
            .try_for_each(|note| writeln!(f, "  note: {note}"))
    }

    fn write_not_started(
        &self,
        kind: &str,
        keys: &[String],
        f: &mut fmt::Formatter<'_>,
    ) -> fmt::Result {
        let name = &self.name;
        writeln!(f, "{name}: not checked")?;
        writeln!(
            f,
            "  problem: the store has data of `{name}`, which this program does not start"
        )?;
        if !keys.is_empty() {
            writeln!(f, "    states such as {}", keys.join(", "))?;
        }
        if self.messages > 0 {
            writeln!(f, "    {}", counted(self.messages, "waiting message"))?;
        }
        writeln!(
            f,
            "    help: start it, or give a renamed enum `#[tag({kind:?})]`; if another service runs it, call \
             `.ignore_enum({kind:?})` on the report; if you have removed it, ignore it likewise, and after the \
             rollout `store.retire({kind:?})` deletes its data permanently"
        )
    }
}

impl Subject {
    /// Returns the headline and the remedy.
    fn wording(&self, name: &str) -> (String, &'static str) {
        match self {
            Subject::Record(cause) => wording(name, cause),
            Subject::Receivers => (
                format!("messages wait for keys of `{name}` that do not fit its key type"),
                "restore the key's type, with the names and the order of its fields",
            ),
            Subject::Messages(noun) => (
                format!("waiting {noun} of `{name}` cannot be read"),
                "keep each variant and field until its messages are handled; before a rollback, let the newer \
                 release handle them",
            ),
        }
    }
}

impl fmt::Display for CheckReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (kind, report) in &self.enums {
            match &report.coverage {
                Coverage::Checked => report.write_findings(f)?,
                Coverage::Foreign => writeln!(
                    f,
                    "{}: not checked, because this program does not run it",
                    report.name
                )?,
                Coverage::NotStarted(keys) => report.write_not_started(kind, keys, f)?,
            }
        }
        match self.problems() {
            0 if self.enums.values().any(|it| !it.kept.is_empty()) => f.write_str(
                "passed: this program can read the store, except for the kept fields above",
            ),
            0 => f.write_str("passed: this program can read the store"),
            count => write!(f, "failed: {}", counted(count as u64, "problem")),
        }
    }
}

/// Leaves out numbers and quoted strings, because the errors of one mistake have different values and positions.
fn pattern_of(error: &str) -> String {
    let unquoted = error.split('"').step_by(2).flat_map(str::chars);
    unquoted.filter(|letter| !letter.is_ascii_digit()).collect()
}

pub(super) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
