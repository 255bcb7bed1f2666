//! The events on sale, and what a watch of their seats must show.

use std::mem;
use std::time::Instant;

use zctor_rig::http::{Call, Request};
use zctor_rig::patience;

/// This event gets every fourth order, and never sells out.
pub const FESTIVAL: u32 = 1;

/// The other events follow one another, and each sells out shortly before its last order.
pub fn of_order(order: u32) -> u32 {
    if order.is_multiple_of(4) {
        FESTIVAL
    } else {
        2 + order / 500
    }
}

pub fn seats(event: u32) -> u32 {
    if event == FESTIVAL { 100_000_000 } else { 550 }
}

pub fn live(event: u32) -> Request {
    Request::get(format!("/events/{event}/live"))
}

/// Checks that the watched seats add up and that sales never go back. When the time is over, the watch must
/// catch up with one `query`. Returns false if the stream ends before that, as it does with its node.
pub fn follow(
    event: u32,
    watch: Call,
    is_over: impl Fn() -> bool,
    query: impl Fn() -> String,
) -> bool {
    let (mut seen, mut last_query) = (0, None);
    // An idle stream has a comment every 15 s.
    for line in watch.lines() {
        assert!(
            !line.starts_with("HTTP/") || line.ends_with(" 200 OK"),
            "{line}"
        );
        if let Some(text) = line
            .strip_prefix("data: ")
            .filter(|text| *text != "Reconnecting…")
        {
            let before = mem::replace(&mut seen, sold(event, text));
            assert!(
                seen >= before,
                "event {event} had {before} sold, and then {text}"
            );
        }
        if is_over() {
            let (goal, asked) =
                *last_query.get_or_insert_with(|| (sold(event, &query()), Instant::now()));
            if seen >= goal {
                return true;
            }
            assert!(
                asked.elapsed() < patience(),
                "the watch of event {event} stays at {seen} of {goal}"
            );
        }
    }
    false
}

/// Reads "7 free, 3 held, 0 sold", and checks the sum.
fn sold(event: u32, text: &str) -> u32 {
    let numbers = Vec::from_iter(text.split(' ').filter_map(|word| word.parse::<u32>().ok()));
    assert_eq!(numbers.iter().sum::<u32>(), seats(event), "{text}");
    numbers[2]
}
