//! Appended rows and views: their cost for a deposit, typed pages, and the filling of a view.

mod deposits;
mod fill;
mod pages;
mod purse;
mod reads;
pub mod service;
mod soak;
pub mod transaction;
mod view;

use std::path::Path;

use crate::options::Options;
use crate::postgres::Postgres;

pub async fn measure(folder: &Path, options: &Options) {
    let parts = options.parts(&["deposits", "pages", "fill"], &["soak"]);
    let (postgres, rounds) = (Postgres::start(), options.rounds_or(3));
    let million = options.sizes(1, 1_000_000).pop().unwrap();
    if parts.contains(&"deposits") {
        deposits::compare(&postgres, folder, rounds).await;
    }
    if parts.contains(&"pages") {
        pages::compare(&postgres, million, rounds).await;
    }
    if parts.contains(&"fill") {
        fill::curve(&postgres, &options.sizes(10_000, 100_000)).await;
    }
    if parts.contains(&"soak") {
        soak::run(&postgres, million).await;
    }
}
