use zctor::prelude::*;

#[actor]
enum Feed {
    Poll,
}

#[supervisor]
enum App {
    #[child]
    #[on_error(resume)]
    Prices(Feed),
    #[child]
    #[part(Feeds)]
    Rates(Feed),
}

fn main() {}
