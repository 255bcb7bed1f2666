//! The error is the compiler's, because the same impl is correct beside a `static ctx`.
use zctor::prelude::*;

#[actor]
enum Job {
    Finish,
}

struct JobState;

#[handlers]
impl JobActor for JobState {
    fn finish(&mut self) {
        ctx.stop()
    }
}

fn main() {}
