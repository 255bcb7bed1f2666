//! Three releases of one enum: without a view, with one, and with a changed one.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{ErrorKind, Row};

/// The view panics at this item.
pub const CURSED: u64 = 666_666;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Edit {
    Add(u64),
    Set(Vec<u64>),
    RemoveFirst,
    /// Changes the state, and not its view.
    Dust,
    Log(u32, Option<String>),
    Tell(u64, Vec<Edit>),
    Delete,
    Fail,
}

#[derive(Debug, PartialEq, Row)]
#[row(
    table = "notes",
    index = [number],
    index = [text, number],
    index = [number, text]
)]
pub struct Note {
    pub number: u32,
    pub text: Option<String>,
}

#[derive(Debug, Row, Serialize, Deserialize)]
#[row(table = "items", index = [item])]
pub struct Item {
    pub item: u64,
}

#[derive(Debug, Row, Serialize, Deserialize)]
#[row(table = "items", index = [double])]
pub struct NextItem {
    pub item: u64,
    pub double: Option<u64>,
}

#[derive(Default, Serialize, Deserialize)]
pub struct ShelfState {
    pub items: Vec<u64>,
    dusted: u32,
}

macro_rules! release {
    ($name:ident, $actor:ident $(, #[$view:meta] $row:ident, $make:expr)?) => {
        #[actor(durable, key = u64, appends(Note))]
        #[tag("Shelf")]
        pub enum $name {
            Edit { edits: Vec<Edit> },
            $(#[$view] #[reply(Vec<$row>)] Items,)?
        }

        #[handlers]
        impl $actor for ShelfState {
            fn edit(&mut self, edits: Vec<Edit>, ctx: &mut Context<$name>) -> zctor::Result<()> {
                for edit in edits {
                    match edit {
                        Edit::Add(item) => self.items.push(item),
                        Edit::Set(items) => self.items = items,
                        Edit::RemoveFirst => drop(self.items.drain(..self.items.len().min(1))),
                        Edit::Dust => self.dusted += 1,
                        Edit::Log(number, text) => ctx.append(Note { number, text }),
                        Edit::Tell(key, edits) => ctx.tell(key, $name::Edit { edits }),
                        Edit::Delete => ctx.delete(),
                        Edit::Fail => return Err("as ordered".into()),
                    }
                }
                Ok(())
            }

            $(fn items(&self) -> Vec<$row> {
                assert!(!self.items.contains(&CURSED), "as ordered");
                self.items.iter().copied().map($make).collect()
            })?
        }
    };
}

release!(Bare, BareActor);
release!(
    Shelf,
    ShelfActor,
    #[view]
    Item,
    |item| Item { item }
);
release!(
    Next,
    NextActor,
    #[view(version = 2)]
    NextItem,
    |item| NextItem {
        item: item + 1,
        double: Some(2 * item)
    }
);

/// A release whose type of key gives both tables a narrow column.
#[actor(durable, key = u32, appends(Note))]
#[tag("Shelf")]
pub enum Narrow {
    #[view]
    #[reply(Vec<Item>)]
    Items,
}

#[handlers]
impl NarrowActor for ShelfState {
    fn items(&self) -> Vec<Item> {
        Vec::new()
    }
}

pub async fn start<P>(store: &Store) -> Durable<P>
where
    P: zctor_durable::DurableActor + zctor::HandledBy<ShelfState>,
{
    P::durable(store, |_| ShelfState::default()).await.unwrap()
}

pub async fn edit(shelves: &Durable<Shelf>, key: u64, edits: &[Edit]) {
    shelves.get(key).edit(edits.to_vec()).await.unwrap();
}

/// Returns the key and the item of each row of the view.
pub async fn items(shelves: &Durable<Shelf>) -> Vec<(u64, u64)> {
    let page = shelves.rows::<Item>().page(10_000).await.unwrap();
    page.rows
        .iter()
        .map(|stored| (stored.key, stored.row.item))
        .collect()
}

pub async fn notes(shelves: &Durable<Shelf>, key: u64) -> Vec<u32> {
    let page = shelves.rows::<Note>().of(key).page(10_000).await.unwrap();
    page.rows.iter().map(|stored| stored.row.number).collect()
}

pub async fn is_complete(shelves: &Durable<Shelf>) -> bool {
    shelves.rows::<Item>().is_complete().await.unwrap()
}

/// Starts version 2 of the state, whose upgrade replaces the items.
pub async fn start_upgraded(store: &Store, items: &'static [u64]) -> Durable<Shelf> {
    let upgrade = move |_, _| Ok(serde_json::json!({ "items": items, "dusted": 0 }));
    let builder = Shelf::durable_builder().version(2, upgrade);
    builder
        .build(store, |_| ShelfState::default())
        .await
        .unwrap()
}

/// In order, with each length and each end of a range.
pub const WIDE_KEYS: [u64; 7] = [
    0,
    9,
    10_000,
    (1 << 63) - 1,
    1 << 63,
    10_u64.pow(19),
    u64::MAX,
];

/// Asserts that the view cannot be read because it lacks large keys, and returns the error's text.
pub async fn lacks_large_keys(shelves: &Durable<Shelf>) -> String {
    let error = shelves.rows::<Item>().page(1).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Configuration, "{error}");
    assert!(error.to_string().contains("`i64::MAX`"), "{error}");
    error.to_string()
}

pub fn sql_in(advice: &str) -> &str {
    advice
        .split('`')
        .find(|part| part.ends_with(';'))
        .expect(advice)
}

/// Asserts that both tables have one row for each of these keys, by reading pages of one row.
pub async fn assert_keys(shelves: &Durable<Shelf>, keys: &[u64]) {
    let mut item_cursor = None;
    let mut note_cursor = None;
    for (rising, falling) in keys.iter().zip(keys.iter().rev()) {
        let page = shelves
            .rows::<Item>()
            .after(item_cursor)
            .page(1)
            .await
            .unwrap();
        assert_eq!(page.rows[0].key, *rising);
        item_cursor = page.next;
        let read = shelves.rows().by(Note::BY_NUMBER).descending();
        let page = read.after(note_cursor).page(1).await.unwrap();
        assert_eq!(page.rows[0].key, *falling);
        note_cursor = page.next;
        assert_eq!(notes(shelves, *rising).await.len(), 1);
    }
    assert_eq!((item_cursor, note_cursor), (None, None));
}
