//! Verdicts that depend on real values, and on whether the last release keeps unknown fields.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::sim::Database;

use crate::rig::{Folder, Rig, in_memory_once, on_file};

#[actor(durable, key = u64)]
enum Post {
    View,
}

#[actor(durable, key = u64, unknown_fields = keep)]
#[tag("Post")]
enum Keeping {
    View,
}

#[derive(Serialize, Deserialize)]
#[serde(transparent)]
struct State<T>(T);

trait Stored: Clone + Serialize + DeserializeOwned + Send + Sync + 'static {}
impl<T: Clone + Serialize + DeserializeOwned + Send + Sync + 'static> Stored for T {}

#[handlers]
impl<T: Stored> PostActor for State<T> {
    fn view(&mut self) {}
}

#[handlers]
impl<T: Stored> KeepingActor for State<T> {
    fn view(&mut self) {}
}

/// A release that stores its one value, and tests its shapes.
type Release = Box<dyn for<'a> Fn(&'a Store) -> futures_util::future::LocalBoxFuture<'a, ()>>;

macro_rules! release {
    ($name:ident of $actor:ident) => {
        fn $name(value: impl Stored) -> Release {
            Box::new(move |store| {
                let value = value.clone();
                Box::pin(async move {
                    let posts = $actor::durable(store, move |_| State(value.clone()))
                        .await
                        .unwrap();
                    let _ = posts.get(1).view().await;
                    // The file of shapes needs the enum to run.
                    std::mem::forget(posts);
                })
            })
        }
    };
}
release!(plain of Post);
release!(keeping of Keeping);

#[track_caller]
fn reports(old: Release, new: Release, words: &[&str]) {
    in_memory_once(async |rig: Rig| {
        let (folder, mut report) = (Folder::new(), String::new());
        for release in [&old, &new] {
            let database = Database::new();
            release(&database.open(&rig.node.system())).await;
            let checked = database.check_shapes(folder.0.join("shapes.txt"));
            report = checked.err().map(|it| it.to_string()).unwrap_or_default();
            rig.stop().await;
        }
        assert!(words.iter().all(|word| report.contains(word)), "{report}");
    });
}

macro_rules! stored {
    ($($item:item)*) => { $(#[derive(Clone, Default, Serialize, Deserialize)] $item)* };
}

stored! {
    #[serde(try_from = "String")]
    struct Title<const LEAST: usize, const MOST: usize>(String);
    #[serde(try_from = "u8")]
    struct Numbered<const COUNT: u8>(u8);

    pub struct Item { cents: u32 }
    struct Tipped { cents: u32, #[serde(default)] tip: u32 }
    struct Rated { cents: u32, #[serde(default = "rate")] rate: f32 }
    pub struct Titled { cents: u32, #[serde(default)] title: Title<1, 100> }
    struct Tagged { views: u32, tags: Vec<String>, labels: BTreeMap<String, u32> }
    struct Slipped {
        views: u32,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        tags: Vec<String>,
        labels: BTreeMap<String, u32>,
    }
    struct Tree { children: Vec<Tree> }
    struct TippedTree { children: Vec<TippedTree>, #[serde(default)] tip: u32 }
}

fn rate() -> f32 {
    1.2
}

impl<const LEAST: usize, const MOST: usize> TryFrom<String> for Title<LEAST, MOST> {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        (LEAST..=MOST)
            .contains(&text.len())
            .then_some(Title(text))
            .ok_or("its length is invalid")
    }
}

impl<const COUNT: u8> TryFrom<u8> for Numbered<COUNT> {
    type Error = &'static str;

    fn try_from(number: u8) -> Result<Self, Self::Error> {
        (number < COUNT)
            .then_some(Numbered(number))
            .ok_or("no variant has this number")
    }
}

const ITEM: Item = Item { cents: 5 };
const TIPPED: Tipped = Tipped { cents: 5, tip: 0 };

fn titled() -> Titled {
    Titled {
        cents: 5,
        title: Title("a".into()),
    }
}

#[test]
fn new_field_is_safe_only_if_the_last_release_keeps_it() {
    reports(
        plain(ITEM),
        keeping(TIPPED),
        &[
            "`tip`, whose default is 0\n  two steps:",
            "unknown_fields = keep",
        ],
    );
    let used = Tipped { cents: 5, tip: 1 };
    reports(
        keeping(ITEM),
        keeping(used.clone()),
        &["`tip`, whose default is 0\n  safe:"],
    );
    reports(
        plain(ITEM),
        plain(used),
        &["one way: your factory sets another value"],
    );
}

#[test]
fn verdict_for_a_kept_field_below_the_top_names_its_condition() {
    reports(
        keeping(BTreeMap::from([(1, ITEM)])),
        keeping(BTreeMap::from([(1, TIPPED)])),
        &[
            "safe in place: the field belongs to its location",
            "replaces or moves",
        ],
    );
}

#[test]
fn new_field_in_a_list_takes_two_steps_even_if_it_is_kept() {
    let words = ["two steps:", "an element of a list"];
    reports(keeping(vec![ITEM]), keeping(vec![TIPPED]), &words);
    reports(
        keeping(Tree::default()),
        keeping(TippedTree::default()),
        &words,
    );
}

#[test]
fn new_field_takes_two_steps_where_its_parent_may_have_no_place_for_it() {
    #[derive(Clone, Serialize, Deserialize)]
    #[serde(tag = "t", content = "c")]
    enum Phase {
        Open(u32),
        Paid(u32),
    }
    stored! {
        struct Flattened<T> { item: T, #[serde(flatten)] phase: Option<Phase> }
        struct Note { #[serde(default)] cents: u32 }
        #[serde(bound = "T: Stored + Cents")]
        struct Blank<T> { #[serde(default, skip_serializing_if = "is_blank")] note: Option<T> }
        #[serde(bound = "T: Stored")]
        struct Optional<T> { #[serde(default, skip_serializing_if = "Option::is_none")] note: Option<T> }
        struct TippedNote { #[serde(default)] cents: u32, #[serde(default)] tip: u32 }
    }
    trait Cents {
        fn cents(&self) -> u32;
    }
    impl Cents for Note {
        fn cents(&self) -> u32 {
            self.cents
        }
    }
    impl Cents for TippedNote {
        fn cents(&self) -> u32 {
            self.cents + self.tip
        }
    }
    fn is_blank(note: &Option<impl Cents>) -> bool {
        note.as_ref().is_none_or(|it| it.cents() == 0)
    }
    let phase = || Some(Phase::Open(1));
    reports(
        keeping(Flattened {
            item: ITEM,
            phase: phase(),
        }),
        keeping(Flattened {
            item: TIPPED,
            phase: phase(),
        }),
        &["two steps:", "beside `flatten`"],
    );
    reports(
        keeping(Blank::<Note>::default()),
        keeping(Blank::<TippedNote>::default()),
        &["two steps:", "may omit the struct"],
    );
    reports(
        keeping(Optional::<Note>::default()),
        keeping(Optional::<TippedNote>::default()),
        &["whose default is 0\n  safe in place:"],
    );
}

#[test]
fn option_is_recorded_and_its_removal_is_reported() {
    reports(
        plain(ITEM),
        keeping(ITEM),
        &["now keeps unknown fields\n  safe:"],
    );
    reports(
        keeping(ITEM),
        plain(ITEM),
        &["no longer keeps unknown fields\n  unchecked:"],
    );
}

#[test]
fn stricter_validation_breaks_on_a_value_that_the_test_has_stored() {
    let old = plain(Title::<1, 100>("t".repeat(90)));
    reports(
        old,
        plain(Title::<1, 80>("t".into())),
        &["breaking:", "its length is invalid"],
    );
}

#[test]
fn default_that_fails_its_validation_is_breaking() {
    reports(
        plain(ITEM),
        plain(titled()),
        &["breaking:", "`title`", "could not be loaded again"],
    );
}

/// Declares a release in which the `Draft` of a message and the `Draft` of a reply have these types.
macro_rules! editor {
    ($module:ident: $sent:ty, $returned:ty) => {
        mod $module {
            use super::*;

            #[actor(durable, worker)]
            pub enum Editor {
                #[reply($returned)]
                Edit { draft: $sent },
            }

            struct EditorState;

            #[handlers]
            impl EditorActor for EditorState {
                async fn edit(&self, _draft: $sent) -> $returned {
                    std::future::pending().await
                }
            }

            pub fn release() -> Release {
                Box::new(|store| {
                    Box::pin(async { _ = Editor::worker(store, EditorState).await.unwrap() })
                })
            }
        }
    };
}
editor!(untitled: Item, Item);
editor!(titled_message: Titled, Item);
editor!(titled_reply: Item, Titled);

#[test]
fn default_that_fails_its_validation_is_breaking_in_a_message_and_in_a_reply() {
    for new in [titled_message::release(), titled_reply::release()] {
        reports(
            untitled::release(),
            new,
            &[
                "breaking:",
                "could not be loaded again",
                "its length is invalid",
            ],
        );
    }
}

#[test]
fn check_objects_to_a_waiting_message_whose_default_fails_its_validation() {
    on_file(async |rig| {
        let store = rig.open().await;
        store.job::<untitled::Editor>().edit(ITEM).await.unwrap();
        let start = async |store: &Store| {
            titled_message::release()(store).await;
            Ok::<_, String>(())
        };
        let report = Store::check(&rig.node.system(), rig.path(), start)
            .await
            .unwrap();
        assert!(
            !report.is_ok() && report.to_string().contains("its length is invalid"),
            "{report}"
        );
    });
}

#[test]
fn check_objects_to_a_state_that_loads_but_cannot_be_stored() {
    on_file(async |rig| {
        plain(ITEM)(&rig.open().await).await;
        let start = async |store: &Store| Post::durable(store, |_| State(titled())).await;
        let report = Store::check(&rig.node.system(), rig.path(), start)
            .await
            .unwrap();
        assert!(
            !report.is_ok() && report.to_string().contains("field `title`"),
            "{report}"
        );
    });
}

#[test]
fn omitted_field_without_a_default_is_breaking() {
    let words = ["`tags` in the state may now be omitted\n  breaking:"];
    reports(plain(Tagged::default()), plain(Slipped::default()), &words);
}

#[test]
fn numbered_enum_that_may_have_shifted_is_breaking() {
    reports(
        plain(Numbered::<3>(2)),
        plain(Numbered::<4>(3)),
        &["breaking: if these number the variants"],
    );
}

#[test]
fn default_of_an_f32_is_a_constant() {
    reports(
        plain(ITEM),
        plain(Rated {
            cents: 5,
            rate: rate(),
        }),
        &["`rate`, whose default is 1.2", "\n  two steps:"],
    );
}
