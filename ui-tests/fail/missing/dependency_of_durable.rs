use zctor::prelude::*;

#[actor(durable, key = String)]
enum Wallet {
    Deposit(u64),
    #[query]
    #[reply(u64)]
    Balance,
}

fn main() {}
