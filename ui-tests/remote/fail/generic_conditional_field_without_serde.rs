use zctor::prelude::*;

#[actor(remote, evolvable)]
enum Log<T> {
    #[cfg(all())]
    #[batch]
    Append(Vec<(T, std::time::Instant)>),
}

fn main() {}
