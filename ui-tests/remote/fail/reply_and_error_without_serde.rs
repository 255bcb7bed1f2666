use zctor::prelude::*;

#[actor(remote)]
enum Files {
    #[reply(std::fs::File, deferred)]
    Open,
    #[reply(u64, error = std::io::Error)]
    Size,
}

fn main() {}
