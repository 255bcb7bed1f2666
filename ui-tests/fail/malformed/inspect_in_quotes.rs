use zctor::prelude::*;

#[actor]
enum Counter {
    Add { by: i64 },
}

#[derive(Debug)]
struct Tally(i64);

#[handlers(inspect = "show")]
impl CounterActor for Tally {
    fn add(&mut self, by: i64) {
        self.0 += by;
    }
}

fn main() {}
