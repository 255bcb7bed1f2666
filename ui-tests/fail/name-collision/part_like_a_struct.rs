//! The compiler's error precedes any of a macro, so it has to point at the name in `#[part]`.
use zctor::prelude::*;

struct Peers(Vec<String>);

#[actor]
enum Network {
    #[part(Peers)]
    Connect(String),
}

#[actor]
pub enum Shop {
    #[part(Orders)]
    Buy(String),
}

struct Orders(Vec<String>);

fn main() {}
