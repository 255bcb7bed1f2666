//! Asks the server whether another node has this node's name.
//!
//! A namesake may be too slow to answer, but the server knows its subscription: a request gets
//! "no responders" only if no client listens. The node's own subscription would count too, so the
//! node asks just before it subscribes.
//!
//! Two nodes could both ask before either has subscribed. So each publishes a *claim* before and
//! after, and listens to claims until its second one is back. One server delivers all this in
//! order, so at least one of the two hears the other.

use async_nats::{Client, StatusCode, Subject, Subscriber};
use futures_util::StreamExt;

use super::pump::{lost, publish, subscribe};
use super::subjects::Subjects;
use crate::link::LinkError;

pub(super) struct Claim {
    claims: Subscriber,
    token: String,
}

impl Claim {
    /// Subscribes to the requests for `node`, in place of the subscription `earlier`.
    /// `token` must be unique.
    pub(super) async fn send(
        client: &Client,
        subjects: &Subjects,
        node: &str,
        token: String,
        earlier: Option<&mut Subscriber>,
    ) -> Result<(Self, Subscriber), LinkError> {
        let open = subjects.of(node, "open")?;
        let claim = subjects.of(node, "claim")?;
        let send = |to: &Subject| publish(client, to.clone(), claim.clone(), token.clone().into());
        let claims = subscribe(client, claim.clone()).await?;
        send(&claim).await?;
        if let Some(earlier) = earlier {
            // This fails only if the client has ended, which the next call reports.
            let _ = earlier.unsubscribe().await;
        }
        // A node ignores a request that does not ask for a lane.
        send(&open).await?;
        let requests = subscribe(client, open).await?;
        send(&claim).await?;
        Ok((Self { claims, token }, requests))
    }

    /// Waits until the server has the subscription. Returns true if another client claims the name,
    /// or listens to it: a namesake, a dead node that the server has not noticed, or a wildcard.
    pub(super) async fn finds_rival(mut self) -> Result<bool, LinkError> {
        let mut has_listener = true;
        let mut has_rival = false;
        let mut own_claims = 0;
        while own_claims < 2 {
            let message = self.claims.next().await;
            let message = message.ok_or_else(|| lost("the NATS client has ended".into()))?;
            if message.status == Some(StatusCode::NO_RESPONDERS) {
                has_listener = false;
            } else if message.payload == self.token {
                own_claims += 1;
            } else {
                has_rival = true;
            }
        }
        Ok(has_listener || has_rival)
    }
}
