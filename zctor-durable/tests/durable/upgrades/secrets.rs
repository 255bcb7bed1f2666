//! Errors of decoding name the place and the types, and quote nothing that is stored.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{Row, serde_json};

use crate::rig::{Rig, fails_with, on_both};
use crate::{HOUR, MINUTE};

const CARD: &str = "4111111111111111";

macro_rules! release {
    ($module:ident, $card:ty) => {
        mod $module {
            use super::*;

            #[actor(durable, key = u32, appends(Slip))]
            pub enum Vault {
                Keep { under: String, card: $card },
                KeepLater { card: $card },
                Print { card: $card },
            }

            #[derive(Default, Serialize, Deserialize)]
            pub struct VaultState {
                cards: BTreeMap<String, $card>,
            }

            #[derive(Debug, Row)]
            #[row(table = "slips")]
            pub struct Slip {
                cards: Vec<$card>,
            }

            #[handlers]
            impl VaultActor for VaultState {
                fn keep(&mut self, under: String, card: $card) {
                    self.cards.insert(under, card);
                }

                fn keep_later(&mut self, card: $card, ctx: &mut Context<Vault>) {
                    ctx.send_after(MINUTE, Vault::Print { card });
                }

                fn print(&mut self, card: $card, ctx: &mut Context<Vault>) {
                    ctx.append(Slip { cards: vec![card] });
                }
            }
        }
    };
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Brand {
    Visa,
}

release!(texts, String);
release!(numbers, u16);
release!(brands, Brand);

async fn store_cards(rig: &Rig) {
    let store = rig.open().await;
    let vaults = texts::Vault::durable(&store, |_| texts::VaultState::default());
    let (vaults, card) = (vaults.await.unwrap(), || CARD.to_owned());
    vaults.get(1).keep("main".into(), card()).await.unwrap();
    vaults.get(2).keep(card(), card()).await.unwrap();
    vaults.get(3).keep_later(card()).await.unwrap();
    vaults.get(4).print(card()).await.unwrap();
    rig.stop().await;
}

#[track_caller]
fn has_no_card(error: impl std::fmt::Debug) {
    let text = format!("{error:?}");
    assert!(!text.contains("4111"), "{text}");
}

#[test]
fn state_and_row_of_another_type_are_not_quoted() {
    on_both(async |rig| {
        store_cards(&rig).await;
        let store = rig.open().await;
        let vaults = numbers::Vault::durable(&store, |_| numbers::VaultState::default());
        let vaults = vaults.await.unwrap();
        let cause = "invalid type: string, expected u16";
        for (key, path) in [(1, "`cards.main`"), (2, "`cards.*`")] {
            has_no_card(fails_with(vaults.get(key).print(0).await, &[path, cause]));
        }
        let slips = vaults.rows::<numbers::Slip>().of(4).page(1).await;
        has_no_card(fails_with(slips, &["`cards`", cause]));

        rig.sleep(HOUR).await;
        has_no_card(rig.report().await);
    });
}

#[test]
fn value_of_another_type_in_a_message_is_not_quoted() {
    let mut bytes = Vec::new();
    zctor_codec::encode_value(&[CARD], &mut bytes).unwrap();
    let decoded = zctor_codec::decode_stored::<Vec<Brand>>(&bytes);
    has_no_card(fails_with(decoded, &["unknown variant, expected `Visa`"]));
}

#[test]
fn string_that_is_no_variant_is_not_quoted() {
    on_both(async |rig| {
        store_cards(&rig).await;
        let store = rig.open().await;
        let vaults = brands::Vault::durable(&store, |_| brands::VaultState::default());
        let printed = vaults.await.unwrap().get(1).print(Brand::Visa).await;
        has_no_card(fails_with(printed, &["unknown variant, expected `Visa`"]));
        rig.sleep(HOUR).await;
        has_no_card(rig.report().await);
    });
}

#[test]
fn error_of_serde_in_an_upgrade_is_not_quoted() {
    on_both(async |rig| {
        store_cards(&rig).await;
        let builder = numbers::Vault::durable_builder().version(2, |_, state| {
            serde_json::from_value::<numbers::VaultState>(state.clone())?;
            Ok(state)
        });
        let vaults = builder.build(&rig.open().await, |_| numbers::VaultState::default());
        let printed = vaults.await.unwrap().get(1).print(0).await;
        has_no_card(fails_with(printed, &["upgrade", "string, expected u16"]));
    });
}
