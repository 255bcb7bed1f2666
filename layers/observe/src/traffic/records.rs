//! The public results of `System::flows` and `System::follow`.

use std::time::Duration;

use zctor_runtime::ActorLabel;

/// The messages of one kind from one sender to one actor.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Flow {
    /// The sender. None for code outside the actors of this system. For messages of timers,
    /// streams and monitors it is the receiver itself.
    pub from: Option<ActorLabel>,
    /// The receiver.
    pub to: ActorLabel,
    /// The name of the variant.
    pub message: &'static str,
    /// The number of messages that were sent without an error, handled or not.
    pub count: u64,
}

/// The messages that were sent in a period, by sender, receiver and kind.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct FlowCounts {
    /// At most [`MAX_FLOWS`](Self::MAX_FLOWS) flows, the largest first.
    pub flows: Vec<Flow>,
    /// The number of messages that are in no flow, because the list was full or their sender had
    /// exited.
    pub left_out: u64,
    /// True if some counts are estimates from a sample.
    pub sampled: bool,
}

impl FlowCounts {
    /// The largest number of flows in a period.
    pub const MAX_FLOWS: usize = 16_384;
}

/// One message of a [`Followed`]. Times are counted from the start of the system.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Step {
    /// The index of the earlier step whose handler caused this message. None for the first step.
    pub parent: Option<usize>,
    /// The receiver.
    pub actor: ActorLabel,
    /// The name of the variant.
    pub message: &'static str,
    /// The time at which the message was queued.
    pub sent: Duration,
    /// The time at which its handler began. None if the message waits, or was dropped.
    pub began: Option<Duration>,
    /// The time at which its handler ended, or the message was dropped.
    pub ended: Option<Duration>,
    /// True if the handler returned an error, panicked or was killed, or the message was dropped.
    pub failed: bool,
}

/// A followed message, and the messages that it has caused so far.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Followed {
    /// The messages, in the order in which they were sent. Empty until the first one is sent.
    pub steps: Vec<Step>,
    /// True if all steps have ended, and no more can come.
    pub done: bool,
    /// True if there were more than [`MAX_STEPS`](Self::MAX_STEPS) steps.
    pub cut: bool,
}

impl Followed {
    /// The largest number of steps.
    pub const MAX_STEPS: usize = 1_000;
}
