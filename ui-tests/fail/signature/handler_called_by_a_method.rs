// The macro cannot advise here: `self.add(1)` is valid if `Tally` has an inherent method `add`.

use zctor::prelude::*;

#[actor]
enum Counter { Add(u8), Increment }

struct Tally(u8);

#[handlers]
impl CounterActor for Tally {
    fn add(&mut self, by: u8) { self.0 += by }
    fn increment(&mut self) { self.add(1); }
}

fn main() {}
