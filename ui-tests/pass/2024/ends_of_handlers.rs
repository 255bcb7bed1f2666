//! Handlers without a value may diverge, return early, and end with a borrow of a local.
#![forbid(unreachable_code, unused_braces)]

use std::cell::RefCell;

use zctor::prelude::*;

#[actor]
enum Log {
    Abort,
    Borrow(u8),
    Return(u8),
    ReturnInMacro(u8),
    #[reply(Vec<u8>)]
    Read,
}

macro_rules! skip_zero {
    ($value:expr) => {
        if $value == 0 {
            return;
        }
    };
}

struct Lines(Vec<u8>);

#[handlers]
impl LogActor for Lines {
    fn abort(&mut self) {
        std::process::abort()
    }
    fn borrow(&mut self, value: u8) {
        let cell = RefCell::new(value);
        self.0.push(*cell.borrow())
    }
    fn r#return(&mut self, value: u8) {
        if value == 0 {
            return;
        }
        self.0.push(value);
    }
    fn return_in_macro(&mut self, value: u8) {
        skip_zero!(value);
        self.0.push(value);
    }
    fn read(&self) -> Vec<u8> {
        self.0.clone()
    }
}

fn main() -> zctor::Result<()> {
    let system = System::new()?;
    let log = Log::spawn(&system, Lines(Vec::new()));
    log.borrow(7)?;
    for value in [0, 1] {
        log.r#return(value)?;
        log.return_in_macro(value * 2)?;
    }
    assert_eq!(log.read().wait()?, [7, 1, 2]);
    system.shutdown().wait()
}
