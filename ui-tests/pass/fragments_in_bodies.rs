//! A body is not parsed, so each fragment of `macro_rules!` keeps its meaning there, even after an inner attribute.
#![deny(warnings)]

use std::fmt::Debug;

use zctor::prelude::*;

macro_rules! gated {
    ($($code:tt)*) => {};
}

macro_rules! sum {
    ($statement:stmt, $local:ident, $pattern:pat, $block:block, $off:meta, $result:ty) => {
        #[actor]
        enum Sum {
            #[reply(u8)]
            Add(u8),
            Never,
            Lazy(Box<dyn Fn() -> $result + Send>),
        }

        struct SumState(u8);

        #[handlers]
        impl SumActor for SumState {
            fn add(&mut self, value: u8) -> u8 {
                #![allow(clippy::identity_op)]
                $statement;
                let found @ $pattern = value else { return 0 };
                if found > 0 {
                    self.0 = $block;
                }
                self.0 + found + $local
            }
            fn never(&mut self, _ctx: &mut Context<Sum>) {
                #[$off]
                _ctx.spawn(async { self.0 += 1 });
            }
            fn lazy(&mut self, _: Box<dyn Fn() -> $result + Send>, _ctx: &mut Context<Sum>) {
                gated! { _ctx.spawn(async { self.0 += 1 }); }
            }
        }
    };
}

sum!(let ten = 10, ten, 1 | 2, { 100 }, cfg(any()), &'static dyn Debug);

fn main() -> zctor::Result<()> {
    let system = System::new()?;
    let sum = Sum::spawn(&system, SumState(0));
    assert_eq!(sum.add(2).wait()?, 112);
    assert_eq!(sum.add(3).wait()?, 0);
    system.shutdown().wait()
}
