use zctor::prelude::*;

#[actor(remote = true, evolvable = true)]
enum Valued {
    Add,
}

#[actor(evolvable)]
enum Alone {
    Add,
}

#[actor(remot, evolvable)]
enum Misspelled {
    #[tag("Plus")]
    Add,
}

#[supervisor(remote)]
enum Shop {
    #[child]
    Till(Alone),
}

fn main() {}
