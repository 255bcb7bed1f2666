//! Prometheus series.

/// The description of a Prometheus metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Series {
    /// The name of the metric.
    pub name: &'static str,
    /// The text of its `HELP` line.
    pub help: &'static str,
    /// True for a counter, false for a gauge.
    pub is_counter: bool,
}

impl Series {
    /// Describes a value that goes up and down. Make it a constant.
    ///
    /// # Panics
    ///
    /// Panics unless `name` consists of letters, digits and underscores, and begins with a letter.
    /// For a constant, that is a compile error.
    #[must_use]
    pub const fn gauge(name: &'static str, help: &'static str) -> Series {
        assert!(
            is_name(name),
            "a series needs a name of letters, digits and `_` that begins with a letter"
        );
        Series {
            name,
            help,
            is_counter: false,
        }
    }

    /// Describes a value that only grows. By convention its name ends with `_total`.
    ///
    /// # Panics
    ///
    /// Panics for the same names as [`gauge`](Series::gauge).
    #[must_use]
    pub const fn counter(name: &'static str, help: &'static str) -> Series {
        Series {
            is_counter: true,
            ..Series::gauge(name, help)
        }
    }
}

/// The present value of a series.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Sample {
    /// The metric.
    pub series: Series,
    /// The names and values of the labels.
    pub labels: Vec<(&'static str, String)>,
    /// The value.
    pub value: f64,
}

/// Returns true for a valid name of a metric or a label. Prometheus refuses a whole scrape for one
/// invalid name.
pub(crate) const fn is_name(name: &str) -> bool {
    let [first, rest @ ..] = name.as_bytes() else {
        return false;
    };
    let mut rest = rest;
    while let [byte, others @ ..] = rest {
        if !byte.is_ascii_alphanumeric() && *byte != b'_' {
            return false;
        }
        rest = others;
    }
    first.is_ascii_alphabetic()
}
