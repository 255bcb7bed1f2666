//! Local actors and doubles of zctor, which re-exports them. They need no feature.
//!
//! Each is a state that generated code gives to the runtime in place of the user's, so the runtime has no code for them.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_debug_implementations, unreachable_pub)]
// Rustdoc does not see `internals`, so it demands documentation only of what users see.
#![cfg_attr(doc, warn(missing_docs))]

mod doubles;
mod local;

pub use crate::doubles::double::{Double, Verify};
pub use crate::doubles::script::Script;

/// The names that generated code uses, as a part of `zctor::__private`.
#[doc(hidden)]
pub mod private {
    pub use crate::local::source::{
        LocalChild, LocalFactory, LocalSource, LocalStart, MadeOnItsThread, MadeWithoutContext,
        local_factory, local_keys, local_state,
    };
    pub use crate::local::state::{LocalState, local_handler};
    pub use crate::local::transfer::{LocalSend, LocalSync};
    pub use crate::{Double, Script, Verify};
}

/// The names that the layers above this one need.
#[cfg(not(doc))]
#[doc(hidden)]
pub mod internals {
    pub use crate::doubles::waitable::{TimedWait, WAIT_LIMIT, Waitable, block_on_check};
}
