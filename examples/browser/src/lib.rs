//! A page and its server count clicks with the same actor. The page counts its own tab, and the server all tabs.
//!
//! ```text
//! cd examples/browser
//! cargo build --lib --target wasm32-unknown-unknown
//! wasm-bindgen --target web --out-dir target/pkg target/wasm32-unknown-unknown/debug/clicks.wasm
//! cargo run --bin server
//! ```
//!
//! Then open <http://127.0.0.1:3000> in two tabs. Stop the server and start it again, and watch the console.
//! docs/actors/browser.md says how to install the target and `wasm-bindgen`.

#[cfg(target_family = "wasm")]
mod page;

use zctor::prelude::*;

#[actor]
pub enum Counter {
    /// Adds clicks, and returns the new count.
    #[reply(u64)]
    Add { clicks: u64 },
}

#[derive(Default)]
pub struct CounterState(u64);

#[handlers]
impl CounterActor for CounterState {
    fn add(&mut self, clicks: u64) -> u64 {
        self.0 += clicks;
        self.0
    }
}
