//! Types that stand for the type of a case, so that the cases share their enums, which are slow to compile.
//!
//! A carrier passes zctor's own serializer or deserializer to the real type, and so hides nothing.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use chrono::{DateTime, FixedOffset, NaiveDate, NaiveDateTime, Utc};
use rust_decimal::Decimal;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use uuid::Uuid;

use super::release::{Value, running};
use super::types::*;

fn value_at(slot: usize, place: u8) -> Value {
    match running(slot).changed {
        Some((changed, value)) if changed as u8 == place => value,
        _ => Value::new(true),
    }
}

macro_rules! carrier {
    ($name:ident: $($type:ty),* $(,)?) => {
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub struct $name<const SLOT: usize, const PLACE: u8>(Value);

        /// The value that the release has in this place.
        impl<const SLOT: usize, const PLACE: u8> Default for $name<SLOT, PLACE> {
            fn default() -> Self {
                Self(value_at(SLOT, PLACE))
            }
        }

        // These functions lack the constants, so that they are compiled once for each format.
        const _: () = {
            fn write<S: Serializer>(value: &Value, format: S) -> Result<S::Ok, S::Error> {
                let any = value.as_any();
                $(if let Some(value) = any.downcast_ref::<$type>() {
                    return Serialize::serialize(value, format);
                })*
                panic!("{UNLISTED}: {value:?}")
            }

            fn read<'de, D: Deserializer<'de>>(like: &Value, format: D) -> Result<Value, D::Error> {
                let any = like.as_any();
                $(if any.is::<$type>() {
                    return <$type as Deserialize>::deserialize(format).map(Value::new);
                })*
                panic!("{UNLISTED}: {like:?}")
            }

            impl<const SLOT: usize, const PLACE: u8> Serialize for $name<SLOT, PLACE> {
                fn serialize<S: Serializer>(&self, format: S) -> Result<S::Ok, S::Error> {
                    write(&self.0, format)
                }
            }

            impl<'de, const SLOT: usize, const PLACE: u8> Deserialize<'de> for $name<SLOT, PLACE> {
                fn deserialize<D: Deserializer<'de>>(format: D) -> Result<Self, D::Error> {
                    read(&value_at(SLOT, PLACE), format).map(Self)
                }
            }
        };
    };
}

pub const UNLISTED: &str = "the carrier lacks this type";

carrier!(Key: bool, u32, u64, Option<u32>, String, Uuid, Cents, Item, Tipped, Reordered, Sparse);

carrier!(Cell: bool, i32, u32, u64, Option<u32>, String, Uuid, Decimal, Item, Tipped, Status, MoreStatus);

carrier! {
    Payload: bool, u32, u64, i64, u128, f32, f64, String, Option<u32>, Cents,
    Uuid, Decimal, DateTime<Utc>, DateTime<FixedOffset>, NaiveDate, NaiveDateTime, Seconds, Millis,
    Vec<u32>, BTreeSet<u32>, HashSet<u32>, BTreeMap<Uuid, Item>, HashMap<Uuid, Tipped>,
    Item, Tipped, Reordered, Required, Generous, Sparse, Detailed, Expiring, Assorted, Strict,
    Renamed, KeptName, Announced, Aliased, Flattened<Item>, Flattened<Tipped>,
    Status, MoreStatus, OpenStatus, LowerStatus, AnnouncedStatus, AliasedStatus,
    Internal<Item>, Internal<Tipped>, Internal<Announced>, Internal<Aliased>,
    Adjacent<Item>, Adjacent<Tipped>, Untagged<Item>, Untagged<Tipped>, Explained,
    Defaulted<Item>, Defaulted<Tipped>, Vec<Strict>, Vec<Tipped>, BTreeSet<Status>, BTreeSet<ReversedStatus>,
}
