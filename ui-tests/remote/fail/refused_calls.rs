// trybuild runs `cargo check`, so these are the calls that `#[handlers]` finds.

use zctor::prelude::*;

#[actor(durable, key = u8)]
enum Wallet { Run }

#[handlers]
impl WalletActor for u8 {
    fn run(&mut self, ctx: &mut Context<Wallet>) { ctx.spawn(async {}); }
}

#[handlers]
impl WalletActor for u16 {
    fn run(&mut self, ctx: &mut Context<Wallet>) { ctx.attach(events(), |_| Wallet::Run); }
}

#[handlers]
impl WalletActor for u32 {
    fn run(&mut self, ctx: &mut Context<Wallet>) { ctx.spawn_child(child()).ok(); }
}

#[handlers]
impl WalletActor for u64 {
    fn run(&mut self, ctx: &mut Context<Wallet>) { ctx.trap_exits(|_| Wallet::Run); }
}

#[handlers]
impl WalletActor for i8 {
    fn run(&mut self, ctx: &mut Context<Wallet>) { ctx.clear_receive_timeout(); }
}

#[handlers]
impl WalletActor for i16 {
    fn run(&mut self, ctx: &mut Context<Wallet>) { ctx.fail("failed"); }
}

#[handlers]
impl WalletActor for i32 {
    fn run(&mut self, ctx: &mut Context<Wallet>) { ctx.shut_down("done"); }
}

#[actor(durable, worker)]
enum Payments { Run }

#[handlers]
impl PaymentsActor for u8 {
    fn run(&self, ctx: &mut Context<Payments>) { ctx.send(Payments::Run).ok(); }
}

#[handlers]
impl PaymentsActor for u16 {
    fn run(&self, ctx: &mut Context<Payments>) { ctx.timer("again").is_set(); }
}

#[handlers]
impl PaymentsActor for u32 {
    fn run(&self, ctx: &mut Context<Payments>) { ctx.spawn(async {}); }
}

#[handlers]
impl PaymentsActor for u64 {
    fn run(&self, ctx: &mut Context<Payments>) { ctx.fail("failed"); }
}

#[actor(replicated)]
enum Register { Run }

#[handlers]
impl RegisterActor for u8 {
    fn run(&mut self, ctx: &mut Context<Register>) { ctx.timer("again").is_set(); }
}

#[handlers]
impl RegisterActor for u16 {
    fn run(&mut self, ctx: &mut Context<Register>) { ctx.spawn(async {}); }
}

#[handlers]
impl RegisterActor for u32 {
    fn run(&mut self, ctx: &mut Context<Register>) { ctx.trap_exits(|_| Register::Run); }
}

#[handlers]
impl RegisterActor for u64 {
    fn run(&mut self, ctx: &mut Context<Register>) { ctx.fail("failed"); }
}

#[actor]
enum Log { Run }

fn child() -> zctor::Child<Log> { unimplemented!() }
fn events() -> zctor::Events { unimplemented!() }

fn main() {}
