use zctor::prelude::*;

#[actor(durable, key = u8)]
enum Wallet {
    #[query]
    #[reply(u8)]
    Balance,
}

#[handlers]
impl WalletActor for u8 {
    async fn balance(&mut self) -> u8 { 0 }
}

#[handlers]
impl WalletActor for u16 {
    fn on_start(&mut self) {}
    async fn balance(&self) -> u8 { 0 }
}

#[handlers]
impl WalletActor for u32 {
    fn on_restart(&mut self, _: zctor::Exit) {}
    async fn balance(&self) -> u8 { 0 }
}

#[handlers]
impl WalletActor for u64 {
    async fn on_stop(&mut self) {}
    async fn balance(&self) -> u8 { 0 }
}

#[handlers]
impl WalletActor for i8 {
    fn ready(&self, _: WalletKind) -> bool { true }
    async fn balance(&self) -> u8 { 0 }
}

fn main() {}
