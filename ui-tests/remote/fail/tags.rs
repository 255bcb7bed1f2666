use zctor::prelude::*;

#[actor(remote)]
enum Counter {
    Add,
    #[tag("Add")]
    Increase,
    #[tag(Clear)]
    Reset,
    #[tag("")]
    Undo,
    Set { to: i64, #[tag("to")] limit: i64 },
    Get,
    #[cfg(any())]
    #[tag("Get")]
    Absent,
    #[cfg(all())]
    #[tag("Get")]
    Present,
}

fn main() {}
