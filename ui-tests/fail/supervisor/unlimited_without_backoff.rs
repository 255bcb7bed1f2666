use zctor::prelude::*;

#[actor]
enum Feed {
    Poll,
}

#[supervisor(max_restarts = unlimited)]
enum Feeds {
    #[child]
    Feed(Feed),
}

fn main() {}
