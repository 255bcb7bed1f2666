use zctor::prelude::*;

#[actor(durable, key = String, on_error = resume)]
enum Wallet {
    Pay(u64),
}

#[actor(replicated)]
enum Register {
    #[on_error(resume)]
    Write(u64),
}

fn main() {}
