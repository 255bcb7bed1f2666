use zctor::prelude::*;

#[derive(Debug)]
struct Poor;

#[actor]
enum Bank {
    #[reply(u32, error = Poor)]
    Take,
}

#[actor]
enum Shop {
    #[reply(u32, error = Poor)]
    Buy,
}

struct ShopState(BankHandle);

#[handlers]
impl ShopActor for ShopState {
    async fn buy(&mut self) -> Result<u32, Poor> {
        self.0.take().await
    }
}

fn main() {}
