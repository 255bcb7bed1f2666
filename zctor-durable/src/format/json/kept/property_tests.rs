//! An old and a new release take turns on one stored text, and a model says what each new field must hold.
//!
//! Both releases and the model apply a command from the same seed. The new release gives each node that it makes a
//! unique `extra`. The values that both know come from a small range, so that lists have twins.

use std::collections::{BTreeMap, HashMap, HashSet};

use fastrand::Rng;
use serde::{Deserialize, Serialize};

use crate::format::json::{Defaults, Source, encode_state_with, load_state_keeping};

/// A command's source of choices, and of values for the new field.
struct Dice<'a> {
    rng: Rng,
    extra: &'a mut dyn FnMut() -> u32,
}

macro_rules! release {
    ($module:ident $(, $extra:ident)?) => {
        mod $module {
            use super::*;

            #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
            pub(super) struct Node {
                count: u8,
                $(#[serde(default)] $extra: u32,)?
                #[serde(default, skip_serializing_if = "Option::is_none")]
                child: Option<Box<Node>>,
                map: HashMap<u8, Node>,
                list: Vec<Node>,
                steps: Vec<u8>,
                set: HashSet<Member>,
                variants: BTreeMap<u8, Variant>,
            }

            #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
            struct Member {
                name: u8,
                $(#[serde(default)] $extra: u32,)?
            }

            #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
            enum Variant {
                Plain { node: Node, $(#[serde(default)] $extra: u32,)? },
                Internal(Internal),
                Adjacent(Adjacent),
                Flattened(Flattened),
            }

            /// serde's buffer cannot read a map with numbers as keys, so the buffered types have no `Node`.
            #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
            #[serde(tag = "type")]
            enum Internal { First(Member), Second(Member) }

            #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
            #[serde(tag = "t", content = "c")]
            enum Adjacent { First(Node), Second(Node) }

            #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
            struct Flattened { #[serde(flatten)] member: Member, list: Vec<Member> }

            fn member(name: u8, _dice: &mut Dice<'_>) -> Member {
                Member { name, $($extra: (_dice.extra)(),)? }
            }

            fn node(dice: &mut Dice<'_>) -> Node {
                let steps = if dice.rng.bool() { vec![1, 2] } else { vec![2, 1] };
                Node { count: dice.rng.u8(..3), steps, $($extra: (dice.extra)(),)? ..Node::default() }
            }

            impl Node {
                pub(super) fn command(&mut self, dice: &mut Dice<'_>) {
                    let (key, at) = (dice.rng.u8(..4), dice.rng.usize(..=self.list.len()));
                    match dice.rng.u8(..24) {
                        0 if key == 0 => self.steps.reverse(),
                        0 => self.count = (self.count + 1) % 3,
                        1 => self.child = self.child.is_none().then(|| Box::new(node(dice))),
                        2 if self.map.remove(&key).is_none() => _ = self.map.insert(key, node(dice)),
                        3 => self.list.push(node(dice)),
                        4 => self.list.insert(at, node(dice)),
                        5 if at < self.list.len() => _ = self.list.remove(at),
                        6 => self.list.sort_by_key(|node| node.count),
                        7 => self.list.iter_mut().for_each(|node| node.count = node.count.saturating_add(1)),
                        8 if self.set.iter().all(|it| it.name != key) => _ = self.set.insert(member(key, dice)),
                        9 => self.set.retain(|it| it.name != key),
                        10 => _ = self.variants.remove(&key),
                        11 | 12 => self.child.iter_mut().for_each(|node| node.command(dice)),
                        13..=15 => self.map.get_mut(&key).into_iter().for_each(|node| node.command(dice)),
                        16..=18 => self.list.get_mut(at).into_iter().for_each(|node| node.command(dice)),
                        _ => match self.variants.get_mut(&key) {
                            Some(variant) => variant.command(dice),
                            None => _ = self.variants.insert(key, Variant::new(dice)),
                        },
                    }
                }
            }

            impl Variant {
                fn new(dice: &mut Dice<'_>) -> Variant {
                    match dice.rng.u8(..4) {
                        0 => Variant::Plain { node: node(dice), $($extra: (dice.extra)(),)? },
                        1 => Variant::Internal(Internal::First(member(0, dice))),
                        2 => Variant::Adjacent(Adjacent::First(node(dice))),
                        _ => Variant::Flattened(Flattened { member: member(0, dice), list: Vec::new() }),
                    }
                }

                fn command(&mut self, dice: &mut Dice<'_>) {
                    let (switches, name) = (dice.rng.u8(..3) == 0, dice.rng.u8(..3));
                    match self {
                        Variant::Plain { .. } if switches => *self = Variant::Adjacent(Adjacent::Second(node(dice))),
                        Variant::Plain { node, .. } => node.command(dice),
                        Variant::Internal(it) => match it {
                            Internal::First(_) if switches => *it = Internal::Second(member(name, dice)),
                            Internal::Second(_) if switches => *it = Internal::First(member(name, dice)),
                            Internal::First(member) | Internal::Second(member) => member.name = name,
                        },
                        Variant::Adjacent(it) => match it {
                            Adjacent::First(_) if switches => *it = Adjacent::Second(node(dice)),
                            Adjacent::Second(_) if switches => *it = Adjacent::First(node(dice)),
                            Adjacent::First(node) | Adjacent::Second(node) => node.command(dice),
                        },
                        Variant::Flattened(it) if switches => it.list.push(member(name, dice)),
                        Variant::Flattened(it) => it.member.name = name,
                    }
                }
            }
        }
    };
}
release!(old);
release!(new, extra);

#[derive(Debug, Default)]
struct Counts {
    kept: u32,
    refused: u32,
}

fn history(seed: u64, counts: &mut Counts) {
    let mut rng = Rng::with_seed(seed);
    let (old_defaults, new_defaults) = (Defaults::default(), Defaults::default());
    let (mut model, mut extras) = (new::Node::default(), 1..);
    for _ in 0..6 {
        for _ in 0..rng.u8(5..40) {
            // Some new fields keep their default.
            let extra = &mut || extras.next().filter(|it| it % 4 > 0).unwrap_or(0);
            model.command(&mut Dice {
                rng: rng.fork(),
                extra,
            });
        }
        let mut json = encode_state_with(&model, &new_defaults, None).unwrap().0;
        let load = |json: &str| load_state_keeping::<old::Node>(json, Source::Row).unwrap();
        let (mut state, mut kept) = load(&json);
        for _ in 0..rng.u8(1..12) {
            let (command, mut next) = (rng.u64(..), model.clone());
            state.command(&mut Dice {
                rng: Rng::with_seed(command),
                extra: &mut || 0,
            });
            next.command(&mut Dice {
                rng: Rng::with_seed(command),
                extra: &mut || 0,
            });
            let story = format!("seed {seed}, before: {json}");
            match encode_state_with(&state, &old_defaults, kept.as_ref()) {
                Ok(encoded) => {
                    (json, kept) = encoded;
                    model = next;
                    counts.kept += u32::from(kept.is_some());
                    let (found, unknown) =
                        load_state_keeping::<new::Node>(&json, Source::Row).unwrap();
                    assert!(
                        found == model && unknown.is_none(),
                        "{story}\nafter: {json}\nmodel: {model:?}"
                    );
                    if rng.bool() {
                        continue;
                    }
                }
                Err(refusal) => {
                    let error = refusal.reason;
                    assert!(
                        refusal.needs_newer && error.contains("list[") && error.contains("extra`"),
                        "{story}\n{error}"
                    );
                    counts.refused += 1;
                }
            }
            (state, kept) = load(&json);
        }
    }
}

#[test]
fn no_kept_value_is_lost_or_moved() {
    let seeds = if std::env::var_os("ZCTOR_LONG_TESTS").is_some() {
        400
    } else {
        60
    };
    let mut counts = Counts::default();
    (0..seeds).for_each(|seed| history(seed, &mut counts));
    println!("{counts:?}");
    assert!(
        counts.refused > 0 && counts.kept > 3 * counts.refused,
        "{counts:?}"
    );
}
