use zctor::prelude::*;

#[actor]
enum Audit {
    Poll,
}

#[supervisor]
enum App {
    #[child]
    Audit(Option<Audit>),
}

fn main() {}
