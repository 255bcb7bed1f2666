use zctor::prelude::*;

#[actor(replicated)]
enum Ledger {
    Pay,
    #[query]
    #[reply(u8)]
    Balance,
}

#[handlers]
impl LedgerActor for u8 {
    async fn pay(&mut self) {}
    fn balance(&self) -> u8 { 0 }
}

#[handlers]
impl LedgerActor for u16 {
    fn pay(&mut self) {}
    fn balance(&mut self) -> u8 { 0 }
}

#[handlers]
impl LedgerActor for u32 {
    fn on_start(&mut self) {}
    fn pay(&mut self) {}
    fn balance(&self) -> u8 { 0 }
}

#[handlers]
impl LedgerActor for u64 {
    fn ready(&self, _: LedgerKind) -> bool { true }
    fn pay(&mut self) {}
    fn balance(&self) -> u8 { 0 }
}

fn main() {}
