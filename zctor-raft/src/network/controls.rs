//! [`Controls`]: the decisions of a leader about its connections, which openraft owns.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, Weak};

use openraft::rt::{WatchReceiver, WatchSender};
use zctor::extend::guard::lock;

use crate::runtime::watch;
use crate::types::MemberId;

pub(crate) struct Controls {
    /// A term, and the members to which its leader sends nothing.
    muted: Mutex<(u64, BTreeSet<MemberId>)>,
    /// The index up to which the log is to be cut.
    cut: (watch::Sender<u64>, watch::Receiver<u64>),
    /// Has one weak reference for each snapshot that a member is receiving or loading.
    transfers: Arc<()>,
}

impl Controls {
    pub(crate) fn new() -> Controls {
        Controls {
            muted: Mutex::default(),
            cut: watch::channel(0),
            transfers: Arc::default(),
        }
    }

    pub(crate) fn mute(&self, term: u64, members: BTreeSet<MemberId>) {
        *lock(&self.muted) = (term, members);
    }

    pub(super) fn is_muted(&self, term: u64, member: MemberId) -> bool {
        let muted = lock(&self.muted);
        muted.0 == term && muted.1.contains(&member)
    }

    /// Ends the streams of appends to members that lack the entry at `index`. openraft cuts no entry
    /// that a stream has yet to send.
    pub(crate) fn leave_behind(&self, index: u64) {
        self.cut.0.send(index).ok();
    }

    /// Waits until a later [`leave_behind`](Controls::leave_behind) has an index that `lacks` holds for.
    pub(super) async fn left_behind(&self, lacks: impl Fn(u64) -> bool) {
        let mut cut = self.cut.1.clone();
        drop(cut.borrow_and_update());
        while cut.changed().await.is_ok() && !lacks(*cut.borrow_and_update()) {}
    }

    /// Counts a transfer of a snapshot, as long as the result is kept.
    pub(super) fn count_transfer(&self) -> Weak<()> {
        Arc::downgrade(&self.transfers)
    }

    pub(crate) fn is_sending_snapshot(&self) -> bool {
        Arc::weak_count(&self.transfers) > 0
    }
}
