//! The number of allocations that an arena saves.
//!
//! The same requests are answered with `String`s and `Vec`s from the heap, and with those of an
//! arena: first by one actor, whose arena is `ctx.arena()`, then by three actors, with an arena
//! that is sent along with the request. The requests ask for lines of this repository's own
//! documents, and the answers are equal in all cases.
//!
//! ```sh
//! cargo run --profile bench --example arena --features arena
//! ```
//!
//! The measured times include the counting of allocations.

mod one_actor;
mod site;
mod three_actors;

use std::alloc::System as Heap;
use std::sync::Arc;
use std::time::Instant;

use stats_alloc::{INSTRUMENTED_SYSTEM, Region, StatsAlloc};
use zctor::arena::Arena;
use zctor::prelude::*;
use zctor::{Pool, Tell};

use crate::site::{Checksum, DOCUMENTS, Site};

#[global_allocator]
static COUNTING: &StatsAlloc<Heap> = &INSTRUMENTED_SYSTEM;

/// The number of measured rounds, of which the best counts. One more round warms up.
const ROUNDS: usize = 5;
/// The number of times that each request is sent in a round.
const TIMES: usize = 20;

/// The cost of one request.
#[derive(Clone, Copy)]
struct Figures {
    allocations: f64,
    nanos: f64,
}

/// Sends all requests [`TIMES`] times, and returns the average cost of one.
fn round<P: Protocol>(
    site: &Site,
    send: impl Fn(usize) -> Tell<P>,
    close: impl Fn(usize) -> Result<Checksum, AskError>,
) -> zctor::Result<(Figures, Checksum)> {
    let answers = TIMES * site.requests.len();
    let (heap, begun) = (Region::new(COUNTING), Instant::now());
    for number in 0..answers {
        send(number % site.requests.len()).wait()?;
    }
    let checksum = close(answers)?;
    let (time, change) = (begun.elapsed(), heap.change());
    let allocations = change.allocations + change.reallocations;
    let figures = Figures {
        allocations: allocations as f64 / answers as f64,
        nanos: time.as_nanos() as f64 / answers as f64,
    };
    Ok((figures, checksum))
}

/// Measures the heap and the arena in turn. Returns the number of allocations that the arena saves
/// for each request.
fn compare<P: Protocol>(
    what: &str,
    site: &Site,
    plain: impl Fn(usize) -> Tell<P>,
    in_arena: impl Fn(usize) -> Tell<P>,
    close: impl Fn(usize) -> Result<Checksum, AskError>,
) -> zctor::Result<f64> {
    let none = Figures {
        allocations: 0.0,
        nanos: f64::MAX,
    };
    let (mut best, mut best_in_arena) = (none, none);
    for at in 0..=ROUNDS {
        let (figures, checksum) = round(site, &plain, &close)?;
        let (figures_in_arena, same) = round(site, &in_arena, &close)?;
        assert_eq!(checksum, same, "the answers differ");
        if at > 0 && figures.nanos < best.nanos {
            best = figures;
        }
        if at > 0 && figures_in_arena.nanos < best_in_arena.nanos {
            best_in_arena = figures_in_arena;
        }
    }
    for (how, figures) in [("plain", best), ("with an arena", best_in_arena)] {
        let (allocations, nanos) = (figures.allocations, figures.nanos);
        println!("{what:<13} {how:<14} {allocations:>11.2} {nanos:>8.0}");
    }
    Ok(best.allocations - best_in_arena.allocations)
}

fn main() -> zctor::Result<()> {
    let site = Arc::new(Site::read()?);
    let system = System::builder().workers(2).build()?;
    let server = one_actor::start(&system, &site);
    let (parser, writer) = three_actors::start(&system, &site);
    // More than the mailboxes of the three actors can hold.
    let arenas = Pool::builder(Arena::new).reset(Arena::reset);
    let arenas = arenas.capacity(256).build()?;

    println!("{} requests about {DOCUMENTS:?}\n", site.requests.len());
    println!("{:<13} {:<14} allocations       ns", "for a request", "");
    let one_actor = compare(
        "one actor",
        &site,
        |request| server.plain(request),
        |request| server.in_arena(request),
        |_| server.close().wait(),
    )?;
    let three_actors = compare(
        "three actors",
        &site,
        |request| parser.plain(request),
        |request| parser.in_arena(arenas.take(), request),
        |answers| writer.close(answers).wait(),
    )?;
    println!(
        "\nsaved: {one_actor:.2} allocations a request by one actor, {three_actors:.2} by three"
    );
    system.shutdown().wait()
}
