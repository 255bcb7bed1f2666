use zctor::prelude::*;

#[actor(durable)]
enum NoKey { Pay }

#[actor(durable = "wallets.db", key = u8)]
enum WithValue { Pay }

#[actor(durable, key = u8, remote)]
enum Remote { Pay }

#[actor(durable, key = u8, replicated)]
enum Replicated { Pay }

#[actor(durable, key = u8, evolvable)]
enum Evolvable { Pay }

#[actor(durable, key = u8, overflow = drop_oldest)]
enum Dropping { Pay }

#[supervisor(durable)]
enum Bank { #[child] Plain(Plain) }

#[actor]
enum Plain { Pay }

#[actor(durable, key = u8)]
enum Wallet {
    #[batch(max = 10)]
    Batch(u8),
    #[latest]
    Latest(u8),
    #[priority(high)]
    Urgent,
    #[every("1s")]
    Tick,
    #[reply(u8, deferred)]
    Later,
    #[idempotent]
    Again,
    #[query(stale)]
    #[reply(u8)]
    Stale,
    #[query]
    Silent,
    Note(&'static str),
}

fn main() {}
