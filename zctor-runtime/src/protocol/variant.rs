//! [`Variant`]: the row of a message in the table of its protocol.

use crate::exit::poll_errors::ErrorText;
use crate::gate::breaker_settings::BreakerSettings;
use crate::gate::rate::Rate;
use crate::mailbox::batch_settings::BatchPlan;

/// The description of one message type, which is a variant of an actor's enum.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Bank {
///     Transfer { from: u32, to: u32 },
///     #[reply(i64)]
///     Balance(u32),
/// }
/// let [transfer, balance] = Bank::VARIANTS else { unreachable!() };
/// assert_eq!(transfer.method(), "transfer");
/// assert_eq!(transfer.fields(), ["from", "to"]);
/// assert!(!transfer.is_ask() && balance.is_ask());
/// ```
#[doc(alias = "MessageInfo")]
#[doc(alias = "reflection")]
#[derive(Debug, Clone, Copy)]
pub struct Variant {
    name: &'static str,
    method: &'static str,
    fields: &'static [&'static str],
    style: Style,
    ask: bool,
    deferred: bool,
    high: bool,
    breaker: Option<BreakerSettings>,
    limit: Option<Rate>,
    #[doc(hidden)]
    pub waits_for_permit: bool,
    #[doc(hidden)]
    pub shares_limit: bool,
    #[doc(hidden)]
    pub shares_breaker: bool,
    batch: Option<BatchPlan>,
    latest: bool,
    idempotent: bool,
    query: bool,
    stale: bool,
    #[doc(hidden)]
    pub view: bool,
    /// An undeclared error of its handler does not crash the actor.
    #[doc(hidden)]
    pub resumes: bool,
    error_text: Option<ErrorText>,
}

/// The syntax of the fields of a [`Variant`]: unit, tuple or struct.
#[doc(alias = "VariantStyle")]
#[doc(alias = "FieldsKind")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Style {
    /// No fields: `Get`.
    Unit,
    /// Positional fields: `Add(i64)`.
    Tuple,
    /// Named fields: `Add { by: i64 }`.
    Struct,
}

/// Constructors for generated code.
#[doc(hidden)]
impl Variant {
    pub const fn new(
        name: &'static str,
        method: &'static str,
        fields: &'static [&'static str],
        style: Style,
        ask: bool,
    ) -> Variant {
        Variant {
            name,
            method,
            fields,
            style,
            ask,
            deferred: false,
            high: false,
            breaker: None,
            limit: None,
            waits_for_permit: false,
            shares_limit: false,
            shares_breaker: false,
            batch: None,
            latest: false,
            idempotent: false,
            query: false,
            stale: false,
            view: false,
            resumes: false,
            error_text: None,
        }
    }

    /// Sets the function that returns the text of an error reply.
    pub const fn fails(mut self, text: ErrorText) -> Variant {
        self.error_text = Some(text);
        self
    }

    pub const fn deferred(mut self) -> Variant {
        self.deferred = true;
        self
    }

    pub const fn high(mut self) -> Variant {
        self.high = true;
        self
    }

    pub const fn guarded(mut self, settings: BreakerSettings, is_shared: bool) -> Variant {
        (self.breaker, self.shares_breaker) = (Some(settings), is_shared);
        self
    }

    pub const fn limited(mut self, rate: Rate, waits: bool, is_shared: bool) -> Variant {
        (self.waits_for_permit, self.shares_limit) = (waits, is_shared);
        self.limit = Some(rate);
        self
    }

    pub const fn latest(mut self) -> Variant {
        self.latest = true;
        self
    }

    pub const fn idempotent(mut self) -> Variant {
        self.idempotent = true;
        self
    }

    pub const fn query(mut self, stale: bool) -> Variant {
        self.query = true;
        self.stale = stale;
        self
    }

    pub const fn view(mut self) -> Variant {
        self.view = true;
        self
    }

    pub const fn resuming(mut self) -> Variant {
        self.resumes = true;
        self
    }

    pub const fn batched(mut self, plan: BatchPlan) -> Variant {
        self.batch = Some(plan);
        self
    }
}

impl Variant {
    /// Returns the variant's name.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        self.name
    }

    /// Returns the name of the handler, which is also the name of the handle's method.
    #[must_use]
    pub const fn method(&self) -> &'static str {
        self.method
    }

    /// Returns the names of the fields. The fields of a tuple variant are named by their positions.
    #[must_use]
    pub const fn fields(&self) -> &'static [&'static str] {
        self.fields
    }

    /// Returns the syntax of the fields.
    #[must_use]
    pub const fn style(&self) -> Style {
        self.style
    }

    /// Returns true if the message has a reply.
    #[must_use]
    pub const fn is_ask(&self) -> bool {
        self.ask
    }

    /// Returns true if the handler gets a `Reply` to answer with, in place of returning the answer.
    #[doc(hidden)]
    pub const fn is_deferred(&self) -> bool {
        self.deferred
    }

    /// Returns true for `#[priority(high)]`. Such messages are handled before ordinary messages,
    /// and are exempt from the mailbox's capacity and overflow policy. Ordinary messages wait for
    /// as long as high-priority messages keep arriving.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Press {
    ///     Print(String),
    ///     #[priority(high)]
    ///     Cancel,
    /// }
    /// let [print, cancel] = Press::VARIANTS else { unreachable!() };
    /// assert!(!print.is_high() && cancel.is_high());
    /// ```
    #[must_use]
    pub const fn is_high(&self) -> bool {
        self.high
    }

    /// Returns the settings of `#[breaker]`.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Oracle {
    ///     #[reply(u32)]
    ///     #[breaker(failures = 3)]
    ///     Answer,
    /// }
    /// let settings = zctor::BreakerSettings::new().failures(3);
    /// assert_eq!(Oracle::VARIANTS[0].breaker(), Some(settings));
    /// ```
    #[must_use]
    pub const fn breaker(&self) -> Option<BreakerSettings> {
        self.breaker
    }

    /// Returns the rate of `#[limit]`.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Bell {
    ///     #[limit(2, per = "1s")]
    ///     Ring,
    /// }
    /// let rate = zctor::Rate::new(2, Duration::from_secs(1));
    /// assert_eq!(Bell::VARIANTS[0].limit(), Some(rate));
    /// ```
    #[must_use]
    pub const fn limit(&self) -> Option<Rate> {
        self.limit
    }

    /// Returns true for `#[latest]`: a newer message replaces an older one that
    /// is still queued.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Screen {
    ///     #[latest]
    ///     Cursor { x: u32, y: u32 },
    ///     Key(char),
    /// }
    /// let [cursor, key] = Screen::VARIANTS else { unreachable!() };
    /// assert!(cursor.is_latest() && !key.is_latest());
    /// ```
    #[must_use]
    pub const fn is_latest(&self) -> bool {
        self.latest
    }

    /// Returns true for `#[idempotent]`: it does no harm to handle the message twice.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Lamp {
    ///     #[idempotent]
    ///     #[reply(())]
    ///     Set(u8),
    ///     #[reply(u8)]
    ///     Step,
    /// }
    /// let [set, step] = Lamp::VARIANTS else { unreachable!() };
    /// assert!(set.is_idempotent() && !step.is_idempotent());
    /// ```
    #[must_use]
    pub const fn is_idempotent(&self) -> bool {
        self.idempotent
    }

    /// Returns true for `#[query]` and `#[query(stale)]`: the message only reads a replicated or
    /// durable state.
    #[must_use]
    pub const fn is_query(&self) -> bool {
        self.query
    }

    /// Returns true for `#[query(stale)]`: any replica may answer.
    #[must_use]
    pub const fn is_stale_query(&self) -> bool {
        self.stale
    }

    /// Returns the size and age of the batches that `#[batch]` declares.
    #[must_use]
    pub const fn batch(&self) -> Option<BatchPlan> {
        self.batch
    }

    /// Returns the function for the text of an error reply.
    #[doc(hidden)]
    pub const fn error_text(&self) -> Option<ErrorText> {
        self.error_text
    }
}

/// Options that at least one variant of a protocol has. Code for the others is not compiled.
#[allow(missing_debug_implementations)]
pub struct UsedOptions {
    pub(crate) high: bool,
    pub latest: bool,
    pub batch: bool,
    pub breaker: bool,
    pub(crate) limit: bool,
    /// True if a message may have a pass or a deferred reply, which `cell/start.rs` looks at.
    pub(crate) start: bool,
}

/// Returns the options that the variants have, for `const` blocks.
pub const fn used_options(variants: &[Variant]) -> UsedOptions {
    let mut used = UsedOptions {
        high: false,
        latest: false,
        batch: false,
        breaker: false,
        limit: false,
        start: false,
    };
    let mut row = 0;
    while row < variants.len() {
        used.high |= variants[row].high;
        used.latest |= variants[row].latest;
        used.batch |= variants[row].batch.is_some();
        used.breaker |= variants[row].breaker.is_some();
        used.limit |= variants[row].limit.is_some();
        used.start |= used.breaker || used.limit;
        used.start |= variants[row].deferred;
        row += 1;
    }
    used
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn option_of_one_variant_is_used() {
        let plain = Variant::new("Move", "move_to", &["0", "1"], Style::Tuple, false);
        assert!(!used_options(&[]).high);
        assert!(!used_options(&[plain]).high);
        let used = used_options(&[plain, plain.high()]);
        assert!(used.high && !used.latest && !used.batch);
    }
}
