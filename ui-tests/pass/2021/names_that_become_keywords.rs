//! `gen` is an ordinary name in edition 2021, and a keyword in the edition of the macros.
#![deny(warnings)]
#![allow(non_camel_case_types, non_upper_case_globals)]

use zctor::prelude::*;

#[actor(double)]
enum Cache {
    #[reply(bool)]
    #[idempotent]
    IsFresh { gen: u64 },
    #[latest(by = gen)]
    Renew { gen: u64, by: u64 },
    #[reply(u64)]
    Gen,
}

struct CacheState(u64);

#[handlers]
impl CacheActor for CacheState {
    fn is_fresh(&self, gen: u64) -> bool {
        gen == self.0
    }
    async fn renew(&mut self, gen: u64, by: u64) {
        self.0 = gen + by;
    }
    fn gen(&self) -> u64 {
        self.0
    }
}

#[actor]
enum Renamed<gen: Clone> {
    #[method(gen)]
    Next(gen),
}

#[actor]
enum Lower {
    gen,
}

#[supervisor]
enum Tree<const gen: usize> {
    #[child(count = 2)]
    #[method(gen)]
    Cache(Cache),
}

struct TreeState;

impl<const gen: usize> TreeChildren<gen> for TreeState {
    fn gen(&mut self, _: &TreeHandle<gen>, index: usize) -> Child<Cache> {
        Cache::child(CacheState(index as u64))
    }
}

fn main() -> zctor::Result<()> {
    let system = System::new()?;
    let cache = Cache::spawn(&system, CacheState(3));
    assert!(cache.is_fresh(3).wait()?);
    cache.renew(3, 1)?;
    assert_eq!(cache.gen().wait()?, 4);
    let tree = Tree::<1>::start(&system, TreeState).wait()?;
    assert_eq!(tree.gen(1).gen().wait()?, 1);
    system.shutdown().wait()
}
