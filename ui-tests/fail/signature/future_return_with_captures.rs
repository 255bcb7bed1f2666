use zctor::prelude::*;

#[actor]
enum Counter {
    #[reply(i64)]
    Get,
}

struct CounterState(i64);

#[handlers]
impl CounterActor for CounterState {
    fn get(&self) -> impl Future<Output = i64> + use<> {
        std::future::ready(self.0)
    }
}

fn main() {}
