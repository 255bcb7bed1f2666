//! The watchers' side of watches. The watchers of one query share a *feed*, which has its latest value.
//! The task of `subscriber.rs` keeps each feed subscribed, through one `link.rs` to each owner.

mod feed;
mod health;
mod link;
mod registry;
mod subscriber;
pub(crate) mod watcher;
