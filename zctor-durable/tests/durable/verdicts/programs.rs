//! One service, and the changes of it that need another enum.

use std::fmt::Debug;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::Row;
use zctor_durable::prelude::*;

use super::carriers::{Cell, Key, Payload};
use super::release::{CROSSINGS, Place, Release, Service, Step, running, same};
use crate::SECOND;

/// Long enough for the release that has set a timer to be replaced.
pub const TIMER: Duration = SECOND;

type Command<const SLOT: usize> = Payload<SLOT, { Place::Command as u8 }>;
type Query<const SLOT: usize> = Payload<SLOT, { Place::Query as u8 }>;
type Answer<const SLOT: usize> = Payload<SLOT, { Place::Reply as u8 }>;
type Refusal<const SLOT: usize> = Payload<SLOT, { Place::Error as u8 }>;

/// It counts only the messages that have the expected value.
#[derive(Default, Serialize, Deserialize)]
struct ShopState<const SLOT: usize> {
    value: Payload<SLOT, { Place::State as u8 }>,
    puts: u32,
    timers: u32,
}

fn expected<T: Debug + Default + PartialEq>(found: &T) -> Result<(), String> {
    same(found, &T::default())
}

fn text(error: impl Debug) -> String {
    format!("{error:?}")
}

fn note_crossing(sort: &'static str, from: usize, to: usize) {
    if from != to {
        CROSSINGS.with_borrow_mut(|crossings| crossings.insert((sort, to)));
    }
}

macro_rules! program {
    (
        $name:ident in $slot:tt:
        $(#[tag($kind:tt)])? $Shop:ident $ShopActor:ident, $(#[tag($tag:tt)])? $Put:ident $put:ident
        $(, argument $(#[$default:ident])? $argument:ident)?
        $(, variant $Variant:ident $handler:ident)?
        $(, column $column:ident)?
        $(, view $version:tt)?
    ) => {
        pub fn $name() -> Release {
            Release { slot: $slot, start: $name::start, changed: None, upgrade: None, factor: 1, note: None }
        }

        mod $name {
            use super::*;

            type ShopKey = Key<$slot, { Place::Key as u8 }>;

            #[actor(durable, key = ShopKey, appends(Entry))]
            $(#[tag($kind)])?
            enum $Shop {
                $(#[tag($tag)])?
                #[reply(Answer<$slot>, error = Refusal<$slot>)]
                $Put { value: Command<$slot>, fails: bool, $($(#[$default])? $argument: u32)? },
                #[internal]
                Remind { value: Command<$slot>, from: usize },
                #[query]
                #[reply((u32, u32), error = String)]
                Counts { value: Query<$slot>, from: usize },
                #[view $((version = $version))?]
                #[reply(Option<Total>)]
                Listing,
                $($Variant,)?
            }

            #[derive(Row)]
            #[row(table = "entries")]
            struct Entry {
                value: Cell<$slot, { Place::Column as u8 }>,
                $($column: Option<u32>,)?
            }

            #[derive(Row, Serialize, Deserialize)]
            #[row(table = "totals")]
            struct Total {
                $($column: Option<u32>,)?
                total: u32,
            }

            #[handlers]
            impl $ShopActor for ShopState<$slot> {
                fn $put(
                    &mut self,
                    value: Command<$slot>,
                    fails: bool,
                    $($argument: u32,)?
                    ctx: &mut Context<$Shop>,
                ) -> Result<Answer<$slot>, Refusal<$slot>> {
                    if fails $(|| $argument != 0)? {
                        return Err(Payload::default());
                    }
                    self.puts += u32::from(expected(&value).is_ok());
                    _ = ctx.send_after(TIMER, $Shop::Remind { value, from: $slot });
                    ctx.append(Entry { value: Cell::default(), $($column: running($slot).note)? });
                    Ok(Payload::default())
                }

                fn remind(&mut self, value: Command<$slot>, from: usize) {
                    note_crossing("timer", from, $slot);
                    self.timers += u32::from(expected(&value).is_ok());
                }

                fn counts(&self, value: Query<$slot>, from: usize) -> Result<(u32, u32), String> {
                    note_crossing("call", from, $slot);
                    expected(&value)?;
                    expected(&self.value)?;
                    Ok((self.puts, self.timers))
                }

                fn listing(&self) -> Option<Total> {
                    let release = running($slot);
                    Some(Total { total: self.puts * release.factor, $($column: release.note)? })
                }

                $(fn $handler(&mut self) {})?
            }

            pub fn start(store: &Store) -> Step<'_, Box<dyn Service>> {
                let mut builder = $Shop::durable_builder();
                if let Some(upgrade) = running($slot).upgrade {
                    builder = builder.version(2, move |_, mut state| {
                        state["value"] = upgrade(state["value"].take());
                        Ok(state)
                    });
                }
                let shops = builder.build(store, |_| ShopState::<$slot>::default());
                Box::pin(async { Ok(Box::new(shops.await.map_err(text)?) as _) })
            }

            impl Service for Durable<$Shop> {
                fn put(&self, id: &'static str) -> Step<'_> {
                    Box::pin(async move {
                        let shop = self.get(ShopKey::default());
                        $(let $argument = 0;)?
                        for fails in [false, true] {
                            let call = shop.$put(Payload::default(), fails, $($argument)?);
                            match call.id(format!("{id} {fails}")).timeout(SECOND).await {
                                Err(AskError::Failed(error)) if fails => expected(&error)?,
                                reply => expected(&reply.map_err(text)?)?,
                            }
                        }
                        Ok(())
                    })
                }

                fn read(&self, puts: u32) -> Step<'_, u32> {
                    Box::pin(async move {
                        let shop = self.get(ShopKey::default());
                        let counts = shop.counts(Payload::default(), $slot).timeout(SECOND);
                        let (found, timers) = counts.await.map_err(text)?;
                        same(&found, &puts)?;
                        let entries = self.rows::<Entry>().of(ShopKey::default()).page(10);
                        let entries = entries.await.map_err(text)?.rows;
                        same(&entries.len(), &(puts as usize))?;
                        for entry in &entries {
                            expected(&entry.row.value)?;
                            $(same(&entry.row.$column, &running($slot).note)?;)?
                        }
                        Ok(timers)
                    })
                }
            }
        }
    };
}

program!(old in 0: Shop ShopActor, Put put);
program!(new in 1: #[tag("Shop")] Market MarketActor, #[tag("Put")] Add add);
program!(renamed_enum in 1: Market MarketActor, Put put);
program!(renamed_variant in 1: Shop ShopActor, Add add);
program!(with_argument in 1: Shop ShopActor, Put put, argument bonus);
program!(with_default_argument in 1: Shop ShopActor, Put put, argument #[default] bonus);
program!(with_variant in 1: Shop ShopActor, Put put, variant Refund refund);
program!(with_note in 1: Shop ShopActor, Put put, column note);
program!(with_remark in 0: Shop ShopActor, Put put, column remark);
program!(with_second_view in 1: Shop ShopActor, Put put, view 2);
