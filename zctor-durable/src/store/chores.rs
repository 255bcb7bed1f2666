//! The methods of a [`Store`] that start a chore.

use std::sync::Arc;

use super::Store;
use crate::base::error::{Pending, StoreError};
use crate::ops::chores::retire;
use crate::ops::chores::rewrite::{self, Form};

impl Store {
    /// Permanently deletes the states, timers, waiting tells, jobs, receipts and dead letters of the enum or
    /// worker with this stored name, and returns the number of states. First deploy a release that neither
    /// starts it nor sends to it. Then call this on one node.
    ///
    /// Stored asks and jobs that wait for it get the outcome [`GaveUp`](crate::OutcomeError::GaveUp). The tells,
    /// asks and jobs that it has sent are still handled. Its tables of rows keep their contents, and the log names
    /// them. The name is not reserved, so a program that starts the enum again finds new keys.
    ///
    /// It pauses between batches so that other calls keep most of their throughput, and logs its progress every
    /// 10 s. The number can be too low if an answer of the database was lost.
    ///
    /// ```no_run
    /// # async fn chore(store: zctor_durable::Store) -> Result<(), zctor_durable::StoreError> {
    /// let deleted = store.retire("Coupon").await?;
    /// println!("{deleted} coupons deleted");
    /// # Ok(()) }
    /// ```
    ///
    /// # Errors
    ///
    /// | [kind](StoreError::kind) | cause |
    /// |---|---|
    /// | `Configuration` | A live node runs the enum, or messages to it keep arriving. A node that starts it midway stops the deletion, and finds only what is left |
    /// | `Configuration` | This is the scratch store of [`Store::check`] |
    /// | `InvalidInput` | The store has nothing under this name, for example because it is retired already |
    /// | `Unavailable` | One of the enum's own asks or jobs is still open, a node that ran it has vanished in the last 10 minutes, or the database has failed for 30 s |
    ///
    /// # Cancel safety
    ///
    /// Dropping the future stops the deletion after the current batch. Another call deletes the rest.
    #[doc(alias = "drop", alias = "decommission")]
    pub fn retire(&self, name: &str) -> Pending<u64> {
        let store = self.clone();
        let kind = Arc::from(name);
        Pending::named(
            &self.system,
            format!("the retirement of {name:?}"),
            async move {
                store.require_real("retire")?;
                retire::run(&store.parts, &store.erasures, &kind).await
            },
        )
    }

    /// The scratch store of a check is empty, so a chore would report that its work is done.
    fn require_real(&self, method: &str) -> Result<(), StoreError> {
        if self.checked.is_some() {
            return Err(StoreError::configuration(format_args!(
                "`Store::check` changes no data; move `{method}` out of the function that starts the enums"
            )));
        }
        Ok(())
    }

    /// `form` is None for a client.
    pub(crate) fn rewrite_states(&self, kind: &Arc<str>, form: Option<&Arc<Form>>) -> Pending<u64> {
        let store = self.clone();
        let kind = Arc::clone(kind);
        let form = form.cloned();
        Pending::named(
            &self.system,
            format!("the rewrite of `{kind}`"),
            async move {
                store.require_real("rewrite_states")?;
                let Some(form) = form else {
                    return Err(StoreError::configuration(format_args!(
                        "a client of `{kind}` does not know the type of the state; call `rewrite_states` on a node \
                         that runs the enum"
                    )));
                };
                rewrite::run(&store.engine, &kind, &form).await
            },
        )
    }
}
