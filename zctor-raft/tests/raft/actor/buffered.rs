//! Values that serde reads from its own buffer: `untagged`, `tag` and `flatten`.

use std::collections::{BTreeMap, HashMap};
use std::io::{self, Read, Write};

use serde::de::DeserializeOwned;
use zctor_raft::{HaltKind, Snapshot};

use super::*;

trait Value: Clone + Serialize + DeserializeOwned + Send + 'static {}

impl<T: Clone + Serialize + DeserializeOwned + Send + 'static> Value for T {}

/// Each type argument is another release of one actor.
#[actor(replicated)]
enum Shelf<T> {
    #[reply(())]
    Put(T),
    /// Stores the default, which no message has to carry.
    #[reply(())]
    Make,
    #[query]
    #[reply(usize)]
    Count,
    #[query]
    #[reply(Vec<T>)]
    All,
}

#[handlers]
impl<T: Value + Default> ShelfActor<T> for Vec<T> {
    fn put(&mut self, value: T) {
        self.push(value);
    }

    fn make(&mut self) {
        self.push(T::default());
    }

    fn count(&self) -> usize {
        self.len()
    }

    fn all(&self) -> Vec<T> {
        self.clone()
    }
}

impl World {
    fn shelf<T: Value + Default>(&self) -> Result<Replica<Shelf<T>>, ReplicaError> {
        self.start(ALONE, Shelf::<T>::replicate, Vec::<T>::new())
    }

    /// Leaves a stopped replica with these values in its log, and perhaps in its snapshot.
    fn store<T: Value + Default>(&self, values: &[T], takes_snapshot: bool) {
        let replica = self.shelf::<T>().unwrap();
        for value in values {
            self.run(replica.handle().put(value.clone())).unwrap();
        }
        if takes_snapshot {
            self.run(replica.snapshot()).unwrap();
        }
        self.run(replica.stop()).unwrap();
    }

    fn load<T: Value + Default>(&self) -> Vec<T> {
        let replica = self.shelf::<T>().unwrap();
        let all = self.run(replica.handle().all()).unwrap();
        self.run(replica.stop()).unwrap();
        all
    }

    /// Returns the error that keeps a release from running on the stored data.
    fn refusal<T: Value + Default>(&self) -> ReplicaError {
        match self.shelf::<T>() {
            Ok(replica) => self.run(replica.stopped()).unwrap_err(),
            Err(error) => error,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Credit {
    cents: u8,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Debit {
    cents: u8,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Entry {
    Credit(Credit),
    Debit(Debit),
}

impl Default for Entry {
    fn default() -> Entry {
        Entry::Debit(Debit { cents: 30 })
    }
}

/// `Entry` after the remedy that the error names.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
enum TaggedEntry {
    Debit(Debit),
    #[serde(untagged)]
    Credit(Credit),
}

impl Default for TaggedEntry {
    fn default() -> TaggedEntry {
        TaggedEntry::Debit(Debit { cents: 30 })
    }
}

const SWAPPED: &str = "a `Debit` in it would be decoded as a `Credit`";

#[test]
fn command_whose_variant_would_change_is_not_sent() {
    let world = World::new();
    let replica = world.shelf::<Entry>().unwrap();
    let error = world
        .run(replica.handle().put(Entry::default()))
        .unwrap_err();
    assert_says(&error, SWAPPED);
    assert!(!error.may_have_been_handled());
    assert_eq!(world.run(replica.handle().count()).unwrap(), 0);
}

#[test]
fn state_whose_variant_would_change_stays_in_the_log_until_it_has_a_tag() {
    let world = World::new();
    world.store(&[Entry::Credit(Credit { cents: 1 })], true);
    let replica = world.shelf::<Entry>().unwrap();
    world.run(replica.handle().make()).unwrap();
    assert_says(&world.run(replica.snapshot()).unwrap_err(), SWAPPED);
    assert_says(&world.run(replica.handle().all()).unwrap_err(), SWAPPED);
    world.run(replica.stop()).unwrap();
    world.store::<TaggedEntry>(&[], true);
    let credit = TaggedEntry::Credit(Credit { cents: 1 });
    assert_eq!(
        world.load::<TaggedEntry>(),
        [credit, TaggedEntry::default()]
    );
}

#[test]
fn initial_state_whose_variant_would_change_is_refused() {
    let started = World::new().start(ALONE, Shelf::<Entry>::replicate, vec![Entry::default()]);
    assert_says(&started.unwrap_err(), SWAPPED);
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct OldCard {
    number: u8,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct NewCard {
    number: u8,
    blocked_for: Option<String>,
}

fn card(blocked_for: Option<&str>) -> NewCard {
    NewCard {
        number: 1,
        blocked_for: blocked_for.map(str::to_owned),
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Tagged<T> {
    #[default]
    Cash,
    Card(T),
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Flat<T> {
    #[serde(flatten)]
    card: T,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged<T> {
    #[default]
    Cash,
    Card(T),
}

const UNKNOWN: &str = "a field that this version does not know";

fn assert_rollback_is_refused<Old, New>(wrap: fn(NewCard) -> New)
where
    Old: Value + Default,
    New: Value + Default + PartialEq + std::fmt::Debug,
{
    for takes_snapshot in [false, true] {
        let (world, values) = (World::new(), [None, Some("theft")].map(card).map(wrap));
        world.store(&values[..1], takes_snapshot);
        assert_eq!(world.load::<Old>().len(), 1);
        world.store(&values[1..], takes_snapshot);
        let error = world.refusal::<Old>();
        assert_says(&error, UNKNOWN);
        assert!(!error.to_string().contains("theft"));
        assert_eq!(world.load::<New>(), values);
    }
}

#[test]
fn rollback_that_would_erase_a_field_is_refused() {
    assert_rollback_is_refused::<Tagged<OldCard>, _>(Tagged::Card);
    assert_rollback_is_refused::<Untagged<OldCard>, _>(Untagged::Card);
    assert_rollback_is_refused::<Flat<OldCard>, _>(|card| Flat { card });
}

#[test]
fn old_leader_refuses_a_new_field_and_old_follower_stops_at_it() {
    let world = World::new();
    let old = |node| world.start((node, 3), Shelf::<Tagged<OldCard>>::replicate, Vec::new());
    let new = |node| world.start((node, 3), Shelf::<Tagged<NewCard>>::replicate, Vec::new());
    let (old, new, _third) = (old(0).unwrap(), new(1).unwrap(), new(2).unwrap());
    let put = || world.run(new.handle().put(Tagged::Card(card(Some("theft")))));
    world.lead(&old);
    assert_says(&put().unwrap_err(), UNKNOWN);
    world.lead(&new);
    put().unwrap();
    assert_eq!(world.halt_of(&old).kind(), HaltKind::Undecodable);
}

#[test]
fn renamed_and_retired_fields_are_no_loss() {
    #[derive(Clone, Default, Serialize, Deserialize)]
    struct Later {
        #[serde(alias = "number")]
        id: u8,
        #[serde(default, skip_serializing)]
        #[allow(dead_code, reason = "the field is on its way out")]
        blocked_for: Option<String>,
    }
    for takes_snapshot in [false, true] {
        let world = World::new();
        world.store(&[Tagged::Card(card(Some("theft")))], takes_snapshot);
        let all = world.load::<Tagged<Later>>();
        assert!(matches!(all[..], [Tagged::Card(Later { id: 1, .. })]));
    }
}

/// Accepts any value, like `serde_json::Value`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(untagged)]
enum Json {
    #[default]
    Null,
    Bool(bool),
    Number(u8),
    Text(String),
    List(Vec<Json>),
    Object(BTreeMap<String, Json>),
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Kept<T> {
    id: u8,
    meta: T,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Retired<T: Default> {
    id: u8,
    #[serde(rename = "meta", default, skip_serializing)]
    _meta: T,
}

fn assert_opens<Old: Value + Default, New: Value + Default>(value: Old) {
    for takes_snapshot in [false, true] {
        let world = World::new();
        world.store(&vec![value.clone(); 20], takes_snapshot);
        assert_eq!(world.load::<New>().len(), 20);
    }
}

fn assert_can_be_retired<T: Value + Default>(meta: T) {
    let kept = Kept { id: 1, meta };
    assert_opens::<_, Retired<T>>(kept.clone());
    assert_opens::<_, Tagged<Retired<T>>>(Tagged::Card(kept.clone()));
    assert_opens::<_, Untagged<Retired<T>>>(Untagged::Card(kept.clone()));
    assert_opens::<_, Flat<Retired<T>>>(Flat { card: kept });
}

#[test]
fn retired_field_is_no_loss_even_if_it_accepts_any_value() {
    let object = BTreeMap::from([("color".to_owned(), Json::Number(1))]);
    assert_can_be_retired(Json::Object(object.clone()));
    assert_can_be_retired(object);
}

#[test]
fn retired_or_renamed_field_hides_no_other_loss() {
    #[derive(Clone, Default, Serialize, Deserialize)]
    struct Renamed {
        id: u8,
        #[serde(default, alias = "meta")]
        card: Flat<OldCard>,
    }
    let card = Flat {
        card: card(Some("theft")),
    };
    let world = World::new();
    world.store(
        &[Kept {
            id: 1,
            meta: card.clone(),
        }],
        true,
    );
    assert_says(&world.refusal::<Renamed>(), UNKNOWN);
    assert_says(&world.refusal::<Kept<Flat<OldCard>>>(), UNKNOWN);
    let world = World::new();
    world.store(
        &[(
            Kept {
                id: 1,
                meta: Json::Number(1),
            },
            card,
        )],
        true,
    );
    assert_says(&world.refusal::<(Retired<Json>, Flat<OldCard>)>(), UNKNOWN);
}

#[test]
fn refusal_quotes_no_key_of_a_flattened_map() {
    let card = BTreeMap::from([("number".to_owned(), 1_u8), ("4111".to_owned(), 2)]);
    let world = World::new();
    let meta = Flat { card };
    world.store(&[Kept { id: 1, meta }], true);
    let error = world.refusal::<Kept<Flat<OldCard>>>();
    assert_says(&error, UNKNOWN);
    assert!(!error.to_string().contains("4111"));
}

#[test]
fn state_with_a_tuple_that_would_shift_takes_no_snapshot() {
    #[derive(Clone, Default, Serialize, Deserialize)]
    struct Bounds(
        #[serde(default, skip_serializing_if = "Option::is_none")] Option<u8>,
        #[serde(default)] u8,
    );
    fn assert_is_refused<T: Value + Default>() {
        let world = World::new();
        let replica = world.shelf::<T>().unwrap();
        world.run(replica.handle().make()).unwrap();
        let error = world.run(replica.snapshot()).unwrap_err();
        assert_says(&error, "`Bounds` writes other fields");
    }
    assert_is_refused::<Bounds>();
    assert_is_refused::<(Bounds, Json)>();
}

#[test]
fn field_that_its_own_release_never_reads_is_no_loss() {
    #[derive(Clone, Default, Serialize, Deserialize)]
    struct Cached {
        #[serde(skip_deserializing)]
        total: u8,
        parts: HashMap<String, u8>,
    }
    let parts = (0..50).map(|it| (it.to_string(), it)).collect();
    let value = Tagged::Card(Cached { total: 1, parts });
    for takes_snapshot in [false, true] {
        let world = World::new();
        world.store(std::slice::from_ref(&value), takes_snapshot);
        assert_eq!(world.load::<Tagged<Cached>>().len(), 1);
    }
}

/// Saves and loads a state as the releases without seals do.
struct Unsealed(Vec<Tagged<NewCard>>);

impl Snapshot for Unsealed {
    fn save(&self, out: &mut dyn Write) -> io::Result<()> {
        zctor_codec::write_stored(&self.0, out)
    }

    fn load(input: &mut dyn Read) -> io::Result<Unsealed> {
        let mut bytes = Vec::new();
        input.read_to_end(&mut bytes)?;
        zctor_codec::decode_stored(&bytes)
            .map(Unsealed)
            .map_err(io::Error::other)
    }
}

#[handlers]
impl ShelfActor<Tagged<NewCard>> for Unsealed {
    fn put(&mut self, value: Tagged<NewCard>) {
        self.0.push(value);
    }

    fn make(&mut self) {}

    fn count(&self) -> usize {
        self.0.len()
    }

    fn all(&self) -> Vec<Tagged<NewCard>> {
        self.0.clone()
    }
}

#[test]
fn release_without_seals_reads_a_sealed_snapshot_and_its_own_is_not_searched() {
    let (world, values) = (World::new(), [Tagged::Card(card(Some("theft")))]);
    world.store(&values, true);
    let replica = world
        .start(
            ALONE,
            Shelf::<Tagged<NewCard>>::replicate,
            Unsealed(Vec::new()),
        )
        .unwrap();
    assert_eq!(world.run(replica.handle().all()).unwrap(), values);
    world.run(replica.handle().make()).unwrap();
    world.run(replica.snapshot()).unwrap();
    world.run(replica.stop()).unwrap();
    assert_eq!(world.load::<Tagged<OldCard>>().len(), 1);
}
