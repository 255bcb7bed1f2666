use zctor::prelude::*;

#[actor(on_error = ignore)]
enum Meter {
    Record(u32),
    #[on_error(restart)]
    Reset,
}

fn main() {}
