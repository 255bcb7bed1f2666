#![deny(unused_must_use)]

use zctor::prelude::*;

#[actor]
enum Store {
    Close,
    Save,
}

struct StoreState;

#[handlers]
impl StoreActor for StoreState {
    fn close(&mut self, ctx: &mut Context<Store>) {
        self.save(ctx);
    }
    fn save(&mut self) -> std::io::Result<()> {
        Err(std::io::ErrorKind::StorageFull.into())
    }
}

fn main() {}
