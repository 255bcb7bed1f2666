//! A `String` and a `&'static str` with the same text name one timer.

use std::time::Duration;

use zctor::prelude::*;
use zctor::test::Direct;

#[actor]
enum Clock {
    Wind,
}

struct ClockState;

#[handlers]
impl ClockActor for ClockState {
    fn wind(&mut self, ctx: &mut Context<Clock>) {
        let second = Duration::from_secs(1);
        ctx.timer("a").after(second, Clock::Wind);
        assert!(ctx.timer("a".to_owned()).is_set());
        ctx.timer("a".to_owned()).after(second, Clock::Wind);
        ctx.timer("b".to_owned()).every(second, || Clock::Wind);
        assert!(ctx.timer("b").cancel());
    }
}

fn main() {
    let timers = Clock::handle(&mut ClockState, Clock::Wind).take_timers();
    let names: Vec<_> = timers.iter().map(|timer| timer.name()).collect();
    assert_eq!(names, [Some("a".into())]);
}
