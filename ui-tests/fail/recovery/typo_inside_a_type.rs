//! A mistake inside the brackets of a type affects only its field.
use zctor::prelude::*;

#[actor]
enum Store {
    Put([u8, 4]),
    Clear,
}

fn clear(store: &StoreHandle) -> bool {
    store.clear().is_ok()
}

fn main() {}
