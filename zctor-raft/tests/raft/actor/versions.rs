//! Two versions of one actor.

use zctor_raft::HaltKind;

use super::*;

#[actor(replicated)]
#[tag("Till")]
enum Old {
    #[reply(u32)]
    Sell { item: OldItem },
}

#[derive(Serialize, Deserialize)]
struct OldItem {
    price: u32,
}

#[derive(Default, Serialize, Deserialize)]
struct OldTill {
    sum: u32,
}

#[handlers]
impl OldActor for OldTill {
    fn sell(&mut self, item: OldItem) -> u32 {
        self.sum += item.price;
        self.sum
    }
}

#[actor(replicated)]
#[tag("Till")]
enum New {
    #[reply(u32)]
    Sell { tip: Option<u32>, item: NewItem },
    #[reply(())]
    Empty,
}

#[derive(Serialize, Deserialize)]
struct NewItem {
    price: u32,
    tax: Option<u32>,
}

#[derive(Default, Serialize, Deserialize)]
struct NewTill {
    sum: u32,
    emptied: Option<u32>,
}

#[handlers]
impl NewActor for NewTill {
    fn sell(&mut self, tip: Option<u32>, item: NewItem) -> u32 {
        self.sum += item.price + item.tax.unwrap_or(0) + tip.unwrap_or(0);
        self.sum
    }

    fn empty(&mut self) {
        self.emptied = Some(std::mem::take(&mut self.sum));
    }
}

fn item(tax: Option<u32>) -> NewItem {
    NewItem { price: 10, tax }
}

#[test]
fn old_leader_refuses_new_variants_and_fields_unless_they_are_none() {
    let world = World::new();
    world
        .start(ALONE, Old::replicate, OldTill::default())
        .unwrap();
    let till = New::connect(&world.clusters[1], "main");
    assert_says(&world.run(till.empty()).unwrap_err(), "variant `Empty`");
    assert_says(
        &world.run(till.sell(Some(1), item(None))).unwrap_err(),
        "field `tip`",
    );
    assert_says(
        &world.run(till.sell(None, item(Some(1)))).unwrap_err(),
        "field `item`",
    );
    assert_eq!(world.run(till.sell(None, item(None))).unwrap(), 10);
}

#[test]
fn old_follower_stops_at_unknown_command_and_goes_on_after_upgrade() {
    let world = World::new();
    let start = |node| {
        world
            .start((node, 3), New::replicate, NewTill::default())
            .unwrap()
    };
    let [leader, _, third] = [0, 1, 2].map(start);
    world.lead(&third);
    world.run(third.stop()).unwrap();
    let old = world
        .start((2, 3), Old::replicate, OldTill::default())
        .unwrap();
    world.lead(&leader);
    world.run(old.handle().sell(OldItem { price: 5 })).unwrap();
    world
        .run(leader.handle().sell(Some(1), item(None)))
        .unwrap();
    let halt = world.halt_of(&old);
    assert_eq!(
        (halt.index(), halt.kind()),
        (leader.status().last_index, HaltKind::Undecodable)
    );
    world.lead(&start(2));
    assert_eq!(
        world.run(old.handle().sell(OldItem { price: 5 })).unwrap(),
        21
    );
}

/// Returns a group whose leader, the first node, is the only one that is upgraded.
fn upgraded_leader(world: &World) -> (Replica<New>, [Replica<Old>; 2]) {
    let start = |node| world.start((node, 3), Old::replicate, OldTill::default());
    let [first, second, third] = [0, 1, 2].map(|node| start(node).unwrap());
    world.lead(&second);
    world.settle();
    assert_eq!(second.status().outdated, [""; 0]);
    let leader = upgrade(world, 0, &first);
    world.lead(&leader);
    (leader, [second, third])
}

fn upgrade<P: Replicated>(world: &World, node: usize, old: &Replica<P>) -> Replica<New> {
    world.run(old.stop()).unwrap();
    let new = world.start((node, 3), New::replicate, NewTill::default());
    world.settle();
    new.unwrap()
}

#[test]
fn upgraded_leader_refuses_commands_that_no_majority_can_decode() {
    let world = World::new();
    let (leader, [second, third]) = upgraded_leader(&world);
    assert_eq!(leader.status().outdated, ["b", "c"]);
    let till = leader.handle();
    let error = world.run(till.empty()).unwrap_err();
    assert_says(
        &error,
        r#"runs on "b", "c" (the variant `Empty` is unknown)"#,
    );
    assert!(!error.may_have_been_handled());
    let sell = |tip, tax| world.run(till.sell(tip, item(tax)));
    assert_says(&sell(Some(1), None).unwrap_err(), "field `tip`");
    assert_says(&sell(None, Some(1)).unwrap_err(), "field `tax`");
    assert_eq!(sell(None, None).unwrap(), 10);

    let _second = upgrade(&world, 1, &second);
    assert_eq!(leader.status().outdated, ["c"]);
    assert_eq!(sell(Some(1), Some(2)).unwrap(), 23);
    assert_eq!(world.halt_of(&third).kind(), HaltKind::Undecodable);
    let halted = third.status();
    assert!(!halted.has_majority);
    assert_says(&halted.warnings.concat(), "stopped: ");
    world
        .start((2, 3), New::replicate, NewTill::default())
        .unwrap();
    world.settle();
    assert_eq!(leader.status().outdated, [""; 0]);
}

#[test]
fn voter_that_is_down_counts_with_its_last_announcement() {
    let world = World::new();
    let (leader, [second, third]) = upgraded_leader(&world);
    world.run(third.stop()).unwrap();
    let leader = upgrade(&world, 0, &leader);
    world.lead(&leader);
    let error = world.run(leader.handle().empty()).unwrap_err();
    assert_says(&error, r#"runs on "b", "c""#);
    assert_eq!(second.status().role, Role::Follower);
}

#[test]
fn old_version_refuses_a_snapshot_with_a_new_field() {
    let world = World::new();
    let new = world
        .start(ALONE, New::replicate, NewTill::default())
        .unwrap();
    world.run(new.handle().empty()).unwrap();
    world.run(new.snapshot()).unwrap();
    world.run(new.stop()).unwrap();
    let error = world
        .start(ALONE, Old::replicate, OldTill::default())
        .unwrap_err();
    assert_says(&error, "a field that this version does not know");
}

#[actor(replicated)]
enum Tally<T> {
    #[reply(usize)]
    Count(Vec<Option<T>>),
}

#[handlers]
impl<T: Send + 'static> TallyActor<T> for usize {
    fn count(&mut self, value: Vec<Option<T>>) -> usize {
        *self += value.len();
        *self
    }
}

#[test]
fn type_that_has_grown_is_limited_in_new_commands_but_not_in_the_log() {
    let world = World::new();
    let old = world.start(ALONE, Tally::<u8>::replicate, 0).unwrap();
    let tally = old.handle();
    world.run(tally.count(vec![None; 8000])).unwrap();
    world.run(old.stop()).unwrap();
    world
        .start(ALONE, Tally::<[u64; 32]>::replicate, 0)
        .unwrap();
    assert_says(
        &world.run(tally.count(vec![None; 8000])).unwrap_err(),
        "in pieces",
    );
    assert_eq!(world.run(tally.count(vec![None])).unwrap(), 8001);
}
