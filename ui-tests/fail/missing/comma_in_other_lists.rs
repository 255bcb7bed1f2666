use zctor::prelude::*;

#[actor]
enum Counter {
    #[reply(i64 error = String)]
    Get,
}

#[supervisor(backoff(min = "1s" max = "5s"))]
enum Tree {
    #[child(count = 2 restart = transient)]
    Counter(Counter),
}

fn main() {}
