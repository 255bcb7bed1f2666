use zctor::prelude::*;

#[actor]
enum Feed {
    Poll,
}

#[supervisor]
enum Feeds {
    #[child(dynamic, retry_start)]
    Feed(Feed),
    #[child(restart = temporary, retry_start)]
    Once(Feed),
}

fn main() {}
