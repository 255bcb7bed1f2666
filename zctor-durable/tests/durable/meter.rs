//! [`Meter`], an enum in two versions for the tests of chores, and [`Clerk`], which asks it.

use std::collections::HashSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{Outcome, Row};

#[actor(durable, key = u32, appends(Note))]
pub enum Meter {
    #[reply(u32)]
    Add,
    Delete,
    /// Stores a row, a timer, and a timer that fails.
    Clutter,
    Fail,
    Consult,
    #[internal]
    Advised(Outcome<()>),
    #[view]
    #[reply(Option<Reading>)]
    Read,
}

#[derive(Row)]
#[row(table = "notes")]
pub struct Note {
    count: u32,
}

#[derive(Row, Serialize, Deserialize)]
#[row(table = "readings")]
pub struct Reading {
    count: u32,
}

#[derive(Serialize, Deserialize)]
struct MeterState {
    #[serde(alias = "total")]
    count: u32,
    #[serde(default, skip_serializing_if = "HashSet::is_empty")]
    tags: HashSet<u8>,
    #[serde(default)]
    unit: u8,
    #[serde(skip_serializing_if = "Option::is_none")]
    tariff: Option<Tariff>,
}

#[derive(Serialize, Deserialize)]
enum Tariff {
    #[serde(alias = "Light")]
    Day,
    #[serde(other)]
    Unknown,
}

#[handlers]
impl MeterActor for MeterState {
    fn add(&mut self) -> u32 {
        self.count += 1;
        self.count
    }
    fn delete(&mut self, ctx: &mut Context<Meter>) {
        ctx.delete();
    }
    fn clutter(&mut self, ctx: &mut Context<Meter>) {
        ctx.append(Note { count: self.count });
        ctx.timer("later")
            .after(Duration::from_secs(1 << 20), Meter::Delete);
        ctx.timer("now").after(Duration::ZERO, Meter::Fail);
    }
    fn fail(&mut self) -> zctor::Result<()> {
        Err("on purpose".into())
    }
    fn consult(&mut self, ctx: &mut Context<Meter>) {
        ctx.ask::<Clerk>(0_u32).advise().then(Meter::Advised);
    }
    fn advised(&mut self, _: Outcome<()>) {}
    fn read(&self) -> Option<Reading> {
        Some(Reading { count: self.count })
    }
}

/// The upgrade adds 100, so a state shows how often it was upgraded.
pub async fn meters(store: &Store, version: u32) -> Durable<Meter> {
    let builder = Meter::durable_builder()
        .max_attempts(1)
        .version(version, |_, mut state| {
            state["count"] = (state["count"].as_u64().ok_or("no count")? + 100).into();
            Ok(state)
        });
    let state = |_| MeterState {
        count: 0,
        tags: HashSet::new(),
        unit: 0,
        tariff: None,
    };
    builder.build(store, state).await.unwrap()
}

#[actor(durable, key = u32)]
pub enum Clerk {
    /// Sends an ask and a tell to so many meters.
    Visit {
        meters: u32,
    },
    Advise,
    #[internal]
    Added(Outcome<u32>),
    /// The asks that have given up because of a retirement.
    #[query]
    #[reply(u32)]
    Refusals,
}

#[derive(Serialize, Deserialize)]
struct ClerkState(u32);

#[handlers]
impl ClerkActor for ClerkState {
    fn visit(&mut self, meters: u32, ctx: &mut Context<Clerk>) {
        for key in 0..meters {
            ctx.ask::<Meter>(key).add().then(Clerk::Added);
            ctx.tell(key, Meter::Delete);
        }
    }
    fn advise(&mut self) {}
    fn added(&mut self, outcome: Outcome<u32>) {
        self.0 += u32::from(format!("{outcome:?}").contains("its receiver was retired"));
    }
    fn refusals(&self) -> u32 {
        self.0
    }
}

pub async fn clerks(store: &Store) -> Durable<Clerk> {
    Clerk::durable(store, |_| ClerkState(0)).await.unwrap()
}
