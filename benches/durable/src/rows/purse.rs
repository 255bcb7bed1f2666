//! Two releases of one enum: without tables, and with a history and a view.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::Row;
use zctor_durable::prelude::*;

pub const TIERS: i64 = 10;

#[derive(Row)]
#[row(table = "entries")]
pub struct Entry {
    pub cents: i64,
}

/// Each deposit changes both indexes.
#[derive(Row, Serialize, Deserialize)]
#[row(table = "balances", index = [cents], index = [tier, cents])]
pub struct Balance {
    pub tier: i64,
    pub cents: i64,
}

#[actor(durable, key = u64)]
#[tag("Purse")]
pub enum BarePurse {
    #[reply(i64)]
    Deposit,
    Close,
}

#[actor(durable, key = u64, appends(Entry))]
pub enum Purse {
    #[reply(i64)]
    Deposit,
    Close,
    #[view]
    #[reply(Option<Balance>)]
    Listing,
}

#[derive(Default, Serialize, Deserialize)]
pub struct PurseState {
    cents: i64,
}

#[handlers]
impl BarePurseActor for PurseState {
    fn deposit(&mut self) -> i64 {
        self.cents += 1;
        self.cents
    }

    fn close(&mut self, ctx: &mut Context<BarePurse>) {
        ctx.delete();
    }
}

#[handlers]
impl PurseActor for PurseState {
    fn deposit(&mut self, ctx: &mut Context<Purse>) -> i64 {
        self.cents += 1;
        ctx.append(Entry { cents: self.cents });
        self.cents
    }

    fn close(&mut self, ctx: &mut Context<Purse>) {
        ctx.delete();
    }

    fn listing(&self) -> Option<Balance> {
        Some(Balance {
            tier: self.cents % TIERS,
            cents: self.cents,
        })
    }
}
