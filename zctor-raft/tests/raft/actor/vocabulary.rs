//! The description of an enum that replicas exchange, against the decoder that it describes.

use std::collections::BTreeMap;
use std::net::IpAddr;

use zctor_codec::{Remote, decode_stored, encode_value};

use super::*;

macro_rules! version {
    ($name:ident, $count:ty, [$($variant:tt)*], [$($field:tt)*]) => {
        mod $name {
            use super::*;

            #[actor(replicated)]
            pub enum Shop {
                Order(Order),
            }

            #[derive(Default, Serialize, Deserialize)]
            pub struct Order {
                pub parts: Vec<Order>,
                pub by_store: BTreeMap<u32, (String, Option<Pay>)>,
                pub from: Option<IpAddr>,
                pub count: Count,
                $($field)*
            }

            #[derive(Default, Serialize, Deserialize)]
            pub struct Count(pub $count);

            #[derive(Serialize, Deserialize)]
            pub enum Pay {
                #[serde(alias = "Coins")]
                Cash,
                Card { digits: Vec<u8> },
                $($variant)*
            }
        }
    };
}

version!(old, u8, [], []);
version!(new, u32, [Later, Voucher(f64)], [pub note: Option<String>]);

/// Returns the verdict of the old version's description, which its decoder must share.
fn verdict(change: impl FnOnce(&mut new::Order)) -> Result<(), String> {
    let mut part = new::Order::default();
    change(&mut part);
    let order = new::Order {
        parts: vec![new::Order::default(), part],
        ..Default::default()
    };
    let mut value = Vec::new();
    encode_value(&order, &mut value).unwrap();
    // The tags of the variant and of its field, and the value, each after its length.
    let length = u32::try_from(value.len()).unwrap().to_le_bytes();
    let message = [b"\x05Order\x010", &length[..], &value].concat();
    new::Shop::schema().vocabulary().check(&message).unwrap();
    let verdict = old::Shop::schema().vocabulary().check(&message);
    let decoded = decode_stored::<old::Order>(&value);
    assert_eq!(verdict.is_ok(), decoded.is_ok(), "{verdict:?}");
    verdict.map_err(|error| error.to_string())
}

fn pays(pay: new::Pay) -> Result<(), String> {
    verdict(|it| it.by_store = [(7, ("north".to_owned(), Some(pay)))].into())
}

#[test]
fn description_refuses_what_the_decoder_refuses_at_any_depth() {
    verdict(|it| it.from = Some([127, 0, 0, 1].into())).unwrap();
    verdict(|it| it.count.0 = 255).unwrap();
    pays(new::Pay::Cash).unwrap();
    pays(new::Pay::Card { digits: vec![4] }).unwrap();
    assert_says(&pays(new::Pay::Later).unwrap_err(), "a variant is unknown");
    assert_says(
        &pays(new::Pay::Voucher(0.5)).unwrap_err(),
        "a variant is unknown",
    );
    let note = verdict(|it| it.note = Some(String::new()));
    assert_says(&note.unwrap_err(), "field `note`");
    assert_says(&verdict(|it| it.count.0 = 256).unwrap_err(), "range");
}

#[test]
fn value_of_another_type_is_not_quoted() {
    #[actor(replicated)]
    enum Till {
        Pay(old::Pay),
    }
    let card = BTreeMap::from([(4111, 0)]);
    let mut values = [Vec::new(), Vec::new(), Vec::new()];
    encode_value(&"4111", &mut values[0]).unwrap();
    encode_value(&4111.5, &mut values[1]).unwrap();
    encode_value(&card, &mut values[2]).unwrap();
    for value in values {
        let length = u32::try_from(value.len()).unwrap().to_le_bytes();
        let message = [b"\x03Pay\x010", &length[..], &value].concat();
        let error = Till::schema().vocabulary().check(&message).unwrap_err();
        assert!(!error.to_string().contains("4111"), "{error}");
    }
}

#[test]
fn newer_version_covers_the_older_one() {
    let (old, new) = (old::Shop::schema(), new::Shop::schema());
    let (old, new) = (old.vocabulary(), new.vocabulary());
    assert!(new.covers(&old) && new.covers(&new) && !old.covers(&new));
}
