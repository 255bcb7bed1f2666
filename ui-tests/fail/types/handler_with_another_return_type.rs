use zctor::prelude::*;

#[actor]
enum Counter {
    #[reply(i64)]
    Get,
}

struct CounterState(i64);

#[handlers]
impl CounterActor for CounterState {
    fn get(&self) -> bool {
        self.0 > 0
    }
}

fn main() {}
