//! The types before and after each change. Most structs are changes of `Item`.

use std::collections::HashSet;

use chrono::{DateTime, NaiveDate, Utc};
use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

macro_rules! stored {
    ($($item:item)*) => { $(#[derive(Debug, PartialEq, Serialize, Deserialize)] $item)* };
}

stored! {
    pub struct Cents(pub u32);
    pub struct Seconds(#[serde(with = "chrono::serde::ts_seconds")] pub DateTime<Utc>);
    pub struct Millis(#[serde(with = "chrono::serde::ts_milliseconds")] pub DateTime<Utc>);

    #[derive(Default)]
    pub struct Item { pub cents: u32 }
    #[derive(Default)]
    pub struct Tipped { pub cents: u32, #[serde(default)] pub tip: u32 }
    pub struct Reordered { #[serde(default)] pub tip: u32, pub cents: u32 }
    pub struct Required { pub cents: u32, pub tip: u32 }
    pub struct Generous { pub cents: u32, #[serde(default = "ten")] pub tip: u32 }
    pub struct Sparse { pub cents: u32, #[serde(default, skip_serializing_if = "is_zero")] pub tip: u32 }
    pub struct Expiring { pub cents: u32, #[serde(default = "expiry")] pub until: NaiveDate }
    pub struct Assorted {
        pub cents: u32,
        #[serde(default = "sizes", skip_serializing_if = "HashSet::is_empty")]
        pub sizes: HashSet<u32>,
    }
    #[derive(Default)]
    #[serde(default)]
    pub struct Detailed {
        pub cents: u32,
        pub coupon: Option<u32>,
        pub seller: Uuid,
        pub tax: Decimal,
        pub sold: DateTime<Utc>,
        pub parts: Vec<u32>,
        pub status: OpenStatus,
    }
    #[serde(deny_unknown_fields)]
    pub struct Strict { pub cents: u32 }
    pub struct Defaulted<T: Default> { #[serde(default)] pub item: T }
    pub struct Flattened<T> { #[serde(flatten)] pub item: T }

    pub struct Renamed { pub price: u32 }
    pub struct KeptName { #[serde(rename = "cents")] pub price: u32 }
    pub struct Announced { #[serde(alias = "price")] pub cents: u32 }
    pub struct Aliased { #[serde(alias = "cents")] pub price: u32 }

    #[derive(Eq, PartialOrd, Ord)]
    pub enum ReversedStatus { Paid, Open }
    #[derive(Eq, PartialOrd, Ord)]
    pub enum Status { Open, Paid }
    pub enum MoreStatus { Refunded, Open, Paid }
    #[derive(Default)]
    pub enum OpenStatus { Open, Paid, #[default] #[serde(other)] Unknown }
    #[serde(rename_all = "snake_case")]
    pub enum LowerStatus { Open, Paid }
    pub enum AnnouncedStatus { Open, #[serde(alias = "Settled")] Paid }
    pub enum AliasedStatus { Open, #[serde(alias = "Paid")] Settled }

    #[serde(tag = "type")]
    pub enum Internal<T> { Free, Sale(T) }
    #[serde(tag = "type", content = "data")]
    pub enum Adjacent<T> { Free, Sale(T) }
    #[serde(tag = "type")]
    pub enum Explained { Free { #[serde(default)] reason: String }, Sale(Item) }
    #[serde(untagged)]
    pub enum Untagged<T> { Code(u32), Sale(T) }
}

fn ten() -> u32 {
    10
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

pub fn expiry() -> NaiveDate {
    NaiveDate::from_ymd_opt(2060, 1, 1).unwrap()
}

/// So many that two sets never have the same order.
pub fn sizes() -> HashSet<u32> {
    (1..=20).collect()
}
