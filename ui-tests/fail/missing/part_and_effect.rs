use zctor::prelude::*;

#[actor(on_error)]
enum Meter {
    #[part]
    Record(u32),
    #[on_error]
    Reset,
}

fn main() {}
