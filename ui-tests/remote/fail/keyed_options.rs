use zctor::prelude::*;

#[actor(idle = "2m")]
enum IdleAlone {
    Add,
}

#[actor(max_active = 100)]
enum LimitAlone {
    Add,
}

#[actor(key = u64, idle = "0s", max_active = 0)]
enum Zero {
    Add,
}

const SHARDS: usize = 0;

#[actor(key = u64, max_active = SHARDS * 100)]
enum ZeroConstant {
    Add,
}

#[actor(key = u64, idle = 120, max_active = "100")]
enum Quotes {
    Add,
}

#[actor(key, idle = "2m")]
enum NoType {
    Add,
}

#[actor(keyed = u64, idle = "2m", ttl = "2m", max_actors = 100)]
enum Misspelled {
    Add,
}

#[actor(key = u64, remote)]
enum Remote {
    Add,
}

#[actor(key = u64, replicated)]
enum Replicated {
    Add,
}

#[supervisor(key = u64)]
enum Shop {
    #[child]
    Till(IdleAlone),
}

fn main() {}
