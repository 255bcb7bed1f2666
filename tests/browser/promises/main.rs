//! The promises of docs/actors/promises.md and docs/actors/browser.md, in Node.js and in Chromium.

#![forbid(unsafe_code)]

mod actors;
mod core;
mod event_loop;
mod host;
mod local;
