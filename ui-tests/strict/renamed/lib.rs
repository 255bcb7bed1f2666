//! A dependency that is renamed in the manifest is named by `crate = …`.

use actors::prelude::*;

/// Messages of a lamp.
#[actor(crate = actors)]
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum Lamp {
    /// Turns it on, or off.
    Turn {
        /// True if it is on then.
        on: bool,
    },
    /// True if it is on.
    #[reply(bool)]
    IsOn,
}

/// A lamp that remembers.
#[derive(Debug, Default, Clone, Copy)]
pub struct Bulb {
    /// True if it is on.
    on: bool,
}

#[handlers(crate = actors)]
impl LampActor for Bulb {
    fn turn(&mut self, on: bool) {
        self.on = on;
    }

    fn is_on(&self) -> bool {
        self.on
    }
}
