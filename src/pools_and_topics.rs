//! Sharing a load among actors, and publishing to subscribers.
//!
//! Begin with [`ActorPool`] if one of several workers should handle a message, and with [`Topic`]
//! if every subscriber should get it. The guide to [routing](crate::guide::routing) explains both.
//! For pools of buffers, see [`objects`](crate::objects).

pub use zctor_runtime::Broadcast;
pub use zctor_supervision::{
    ActorPool, ActorPoolBuilder, PoolOf, Published, Resize, ResizeError, Slow, SpawnPool,
    Subscription, Topic, TopicError,
};
