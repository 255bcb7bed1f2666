//! Decides whether changed files replace the value in use, and what to report, without I/O.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use super::health::Condition;
use super::{Text, Validity, span};
use crate::link::{LinkError, LinkErrorKind};

/// A certificate with its key and authorities, or credentials.
pub(in crate::link) trait Renewable: Send + Sync + Sized + 'static {
    /// The `kind` of its reports.
    const KIND: &'static str;

    /// Parses one text for each of the value's files.
    fn parse(texts: &[Text]) -> Result<Self, LinkError>;

    /// Returns the words for it in reports, with its path.
    fn name(&self) -> &str;

    /// Returns None if it never expires.
    fn validity(&self) -> Option<Validity>;

    /// Fails if it has expired, or is not valid yet.
    #[cfg_attr(not(feature = "nats"), allow(dead_code))]
    fn check_dates(&self, now: u64) -> Result<(), LinkError> {
        let fault = match self.validity() {
            Some(it) if now > it.until => format!("expired {} ago", span(now - it.until)),
            Some(it) if now < it.from => {
                format!("is not valid for another {}", span(it.from - now))
            }
            _ => return Ok(()),
        };
        let message = format!("{} {fault}", self.name());
        Err(LinkError::new(LinkErrorKind::Authentication, message))
    }
}

/// A further condition for a value, which is given the time.
pub(super) type Check<T> = Box<dyn Fn(&T, u64) -> Result<(), LinkError> + Send + Sync>;

#[derive(Debug, PartialEq)]
pub(super) enum Report {
    Renewed(String),
    Warning(String),
    Expired(String),
}

pub(super) struct Watch<T> {
    pub(super) value: Arc<T>,
    check: Check<T>,
    has_files: bool,
    /// The digest of the texts of `value`.
    in_use: u64,
    refused: Option<Refused>,
    /// The dates of `value`, which take a check of its signatures to find.
    validity: Option<Validity>,
    /// The time of the next warning. None if `value` never expires.
    warning: Option<u64>,
}

/// Files that differ from those in use, and cannot be used.
struct Refused {
    digest: u64,
    error: LinkError,
    is_reported: bool,
}

pub(super) fn digest(content: &(impl Hash + ?Sized)) -> u64 {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    hasher.finish()
}

impl<T: Renewable> Watch<T> {
    /// Begins with `value`. `in_use` is the digest of its texts, if they are from files.
    pub(super) fn new(value: Arc<T>, in_use: Option<u64>, check: Check<T>) -> Self {
        let validity = value.validity();
        Self {
            validity,
            warning: validity.map(Validity::first_warning),
            value,
            check,
            has_files: in_use.is_some(),
            in_use: in_use.unwrap_or_default(),
            refused: None,
        }
    }

    /// Takes the present content of the files.
    pub(super) fn compare(
        &mut self,
        now: u64,
        read: Result<Vec<Text>, LinkError>,
    ) -> Option<Report> {
        let digest = match &read {
            Ok(texts) => digest(&texts[..]),
            Err(error) => digest(&error.to_string()),
        };
        let earlier = self.refused.take().filter(|it| it.digest == digest);
        if digest == self.in_use {
            return None;
        }
        // Refused files are tried each time, because a certificate may not have been valid yet.
        let parsed = read.and_then(|texts| T::parse(&texts));
        match parsed.and_then(|value| (self.check)(&value, now).map(|()| value)) {
            Ok(value) => Some(self.replace(now, value, digest)),
            Err(error) => {
                // A renewal writes its files one after the other. Only a fault that lasts counts.
                let is_reported = earlier.is_some();
                let report = earlier.filter(|it| !it.is_reported).map(|_| {
                    let kind = T::KIND;
                    Report::Warning(format!("keeps its earlier {kind}, because {error}"))
                });
                self.refused = Some(Refused {
                    digest,
                    error,
                    is_reported,
                });
                report
            }
        }
    }

    fn replace(&mut self, now: u64, value: T, digest: u64) -> Report {
        let validity = value.validity();
        let left = validity.map(|it| span(it.until.saturating_sub(now)));
        let left = left.map_or_else(String::new, |left| format!(", which expires in {left}"));
        let report = Report::Renewed(format!("has reloaded {}{left}", value.name()));
        self.validity = validity;
        self.warning = validity.map(Validity::first_warning);
        (self.value, self.in_use) = (Arc::new(value), digest);
        report
    }

    pub(super) fn condition(&self) -> Condition {
        let lasting = self.refused.as_ref().filter(|refused| refused.is_reported);
        Condition {
            kind: T::KIND,
            name: self.value.name().to_owned(),
            validity: self.validity,
            refusal: lasting.map(|refused| refused.error.to_string()),
            remedy: self.remedy(),
        }
    }

    fn remedy(&self) -> String {
        match (&self.refused, self.has_files) {
            (Some(refused), _) => format!("Its renewal cannot be used, because {}", refused.error),
            (None, true) => "Renew the file, and the node reloads it".to_owned(),
            (None, false) => "Renew it and restart the node, which reloads only files".to_owned(),
        }
    }

    /// Returns the warning of the expiry, if one is due.
    pub(super) fn warn(&mut self, now: u64) -> Option<Report> {
        self.warning.filter(|&due| now >= due)?;
        let (validity, name) = (self.validity?, self.value.name());
        self.warning = Some(validity.next_warning(now));
        let remedy = self.remedy();
        Some(match validity.until.checked_sub(now) {
            Some(left) => Report::Warning(format!(
                "uses {name}, which expires in {}. {remedy}",
                span(left)
            )),
            None => Report::Expired(format!(
                "can make no new connections: {name} expired {} ago. {remedy}",
                span(now - validity.until)
            )),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Report::{Expired, Renewed, Warning};
    use super::*;

    const DAY: u64 = 86_400;

    /// Its text is the first and the last day of its validity.
    struct Pass(Validity);

    impl Renewable for Pass {
        const KIND: &'static str = "pass";

        fn parse(texts: &[Text]) -> Result<Self, LinkError> {
            let days = texts[0].lines.trim().split_once(' ');
            let (from, until) = days.ok_or_else(|| texts[0].error("is incomplete"))?;
            let [from, until] = [from, until].map(|day| day.parse::<u64>().unwrap() * DAY);
            Ok(Self(Validity { from, until }))
        }

        fn name(&self) -> &str {
            "the pass"
        }

        fn validity(&self) -> Option<Validity> {
            Some(self.0)
        }
    }

    fn file(text: &str) -> Result<Vec<Text>, LinkError> {
        Ok(vec![Text::new("the file", text.as_bytes())?])
    }

    fn watch(text: &str) -> Watch<Pass> {
        let texts = file(text).unwrap();
        Watch::new(
            Arc::new(Pass::parse(&texts).unwrap()),
            Some(digest(&texts[..])),
            Box::new(Pass::check_dates),
        )
    }

    #[test]
    fn half_written_file_is_reported_once_and_only_if_it_lasts() {
        let mut watch = watch("0 90");
        let mut compare = |text| watch.compare(DAY, file(text));
        assert_eq!(
            [compare("0 90"), compare("1"), compare("")],
            [None, None, None]
        );
        let text = "keeps its earlier pass, because the file is incomplete";
        assert_eq!(
            [compare(""), compare("")],
            [Some(Warning(text.into())), None]
        );
        let text = "has reloaded the pass, which expires in 90 days";
        assert_eq!(
            [compare("1 91"), compare("1 91")],
            [Some(Renewed(text.into())), None]
        );
    }

    #[test]
    fn file_that_is_not_valid_yet_is_used_when_it_is() {
        let mut watch = watch("0 90");
        watch.compare(DAY, file("2 92"));
        assert_eq!(watch.value.0.until, 90 * DAY);
        watch.compare(2 * DAY, file("2 92"));
        assert_eq!(watch.value.0.until, 92 * DAY);
    }

    #[test]
    fn warnings_begin_after_the_usual_renewal_and_grow_more_frequent() {
        for (text, days, first) in [("0 90", 90, 14 * DAY), ("0 1", 1, DAY / 6)] {
            let (mut watch, end) = (watch(text), days * DAY);
            let due = (0..=end)
                .step_by(10)
                .filter(|&now| matches!(watch.warn(now), Some(Warning(_))));
            let left: Vec<_> = due.map(|now| end - now).collect();
            assert_eq!(left[0], first);
            assert!(left.len() < 30 && left[left.len() - 1] <= 60, "{left:?}");
            let after = [1, 2, 3601].map(|late| matches!(watch.warn(end + late), Some(Expired(_))));
            assert_eq!(after, [true, false, true]);
        }
    }

    #[test]
    fn warning_names_a_refused_renewal_and_ends_with_a_good_one() {
        let (mut watch, now) = (watch("0 90"), 80 * DAY);
        watch.compare(now, file("80"));
        let text = "uses the pass, which expires in 10 days. \
                    Its renewal cannot be used, because the file is incomplete";
        assert_eq!(watch.warn(now), Some(Warning(text.into())));
        watch.compare(now, file("80 170"));
        assert_eq!(watch.warn(100 * DAY), None);
    }
}
