//! Keyed actors: idle keys have no row, but the checks and the search find any key.

use std::sync::mpsc;
use std::time::Duration;

use serde_json::Value;
use zctor::prelude::*;
use zctor_keyed::prelude::*;

use crate::client::{Client, item, items, quick};

#[actor(key = String)]
pub enum Room {
    #[reply(u64)]
    Count,
    /// Blocks until the sender is dropped.
    Block(mpsc::Receiver<()>),
    #[reply((), deferred)]
    Hold,
    AskToHold(RoomHandle),
}

#[derive(Debug, Default)]
struct RoomState {
    count: u64,
    held: Vec<Reply<()>>,
}

#[handlers(inspect)]
impl RoomActor for RoomState {
    fn count(&mut self) -> u64 {
        self.count += 1;
        self.count
    }

    fn block(&mut self, value: mpsc::Receiver<()>) {
        let _ = value.recv();
    }

    fn hold(&mut self, reply: Reply<()>) {
        self.held.push(reply);
    }

    async fn ask_to_hold(&mut self, value: RoomHandle) {
        let _ = value.hold().timeout(Duration::from_secs(600)).await;
    }
}

/// Starts more keys than one piece of the registry has.
const KEYS: u64 = 2000;

pub fn idle_rooms(system: &System) -> Keyed<Room> {
    let rooms = Room::keyed(system, |_| RoomState::default());
    let asks = Vec::from_iter((0..KEYS).map(|key| rooms.get(key.to_string()).count()));
    for ask in asks {
        ask.wait().unwrap();
    }
    rooms
}

fn all_unlisted(client: &Client) -> Value {
    client.frame(|frame| frame["unlisted_keys"] == KEYS && items(&frame["actors"]).is_empty())
}

fn problem_of(client: &Client, name: &str) -> Value {
    let about = |frame: &Value| {
        let mut problems = items(&frame["health"]["problems"]).iter();
        problems.find(|it| it["who"]["name"] == name).cloned()
    };
    about(&client.frame(|frame| about(frame).is_some())).unwrap()
}

#[test]
fn idle_keys_are_counted_and_have_no_rows() {
    let without_metrics = System::builder().workers(2).build().unwrap();
    for client in [Client::new(quick()), Client::of(without_metrics, quick())] {
        let _rooms = idle_rooms(&client.system);
        let frame = all_unlisted(&client);
        assert_eq!(frame["totals"]["actors"], KEYS);
        assert_eq!(item(&frame["protocols"], "name", "Room")["actors"], KEYS);
        assert_eq!(
            item(&frame["graph"]["groups"], "key", "Room")["actors"],
            KEYS
        );
        let panel = item(&frame["panels"], "title", "Keyed actors");
        assert_eq!(panel["rows"][0]["cells"][1], KEYS.to_string());
    }
}

#[test]
fn snapshot_lists_keys_among_other_actors_in_order() {
    let system = crate::client::system();
    let clerk = || crate::clerks::Clerk::spawn(&system, crate::clerks::Desk::default());
    let (first, rooms, last) = (clerk(), idle_rooms(&system), clerk());
    let ids = |snapshot: zctor::observe::Snapshot| {
        Vec::from_iter(snapshot.actors.iter().map(|actor| actor.label.id()))
    };
    let all = ids(system.snapshot());
    assert!(all.len() as u64 == KEYS + 2 && all.is_sorted());
    let key = rooms.get("7").id();
    let some = ids(system.snapshot_with_keys(&[last.id(), key, key]));
    assert_eq!(some, [first.id(), key, last.id()]);
    assert!(system.actors().to_string().contains(r#"["7"]"#));
}

#[test]
fn search_finds_idle_key_and_gives_it_a_row() {
    let client = Client::new(quick());
    let rooms = idle_rooms(&client.system);
    all_unlisted(&client);
    let found = client.get("/api/keys?search=room+7");
    assert_eq!(
        (items(&found["keys"]).len(), &found["matches"]),
        (20, &542.into())
    );
    assert_eq!(found["keys"][0]["name"], r#"Room["7"]"#);
    client.frame(|frame| items(&frame["actors"]).len() == 20);
    assert_eq!(client.request("GET /api/keys").status, 400);

    // An event may name a key that no search has found.
    let id = rooms.get("1000").id().get();
    let detail = client.get(&format!("/api/actors/{id}"));
    assert_eq!(detail["actor"]["name"], r#"Room["1000"]"#);
    assert_eq!(detail["actor"]["rate"], Value::Null);
    client.until(&format!("/api/actors/{id}/state"), |state| {
        state["text"].as_str().unwrap().contains("count: 1")
    });
}

#[test]
fn blocked_key_is_named_and_its_mail_is_exported_by_kind() {
    let client = Client::new(quick().stuck_after(Duration::from_millis(300)));
    let rooms = idle_rooms(&client.system);
    all_unlisted(&client);
    let (_release, blocked) = mpsc::channel();
    rooms.get("1500").block(blocked).unwrap();
    rooms.get("1500").block(mpsc::channel().1).unwrap();
    assert_eq!(problem_of(&client, r#"Room["1500"]"#)["check"], "blocked");

    let text = zctor_inspector::prometheus_text_by_actor(&client.system);
    for (series, value) in [
        ("actors", KEYS),
        ("keyed_active", KEYS),
        ("mailbox_messages", 1),
    ] {
        let line = format!("zctor_{series}{{protocol=\"Room\"}} {value}\n");
        assert!(text.contains(&line), "{line}{text}");
    }
    assert!(!text.contains("actor=\""), "{text}");
}

#[test]
fn idle_key_that_does_not_answer_is_named() {
    let client = Client::new(quick().stuck_after(Duration::from_millis(300)));
    let rooms = idle_rooms(&client.system);
    all_unlisted(&client);
    rooms.get("1").ask_to_hold(rooms.get("2")).unwrap();
    assert_eq!(problem_of(&client, r#"Room["2"]"#)["check"], "blocked");
}

#[test]
fn many_stuck_keys_have_bounded_rows_and_exact_sums() {
    let client = Client::new(quick());
    let never = |_| std::future::pending::<Result<RoomState, String>>();
    let rooms = Room::keyed_builder()
        .start_timeout(Duration::from_secs(600))
        .build_from(&client.system, never);
    // So many keys with work take more than one frame to read.
    for key in 0..2 * KEYS {
        rooms.get(key.to_string()).block(mpsc::channel().1).unwrap();
    }
    let frame = client.frame(|frame| frame["totals"]["mail"] == 2 * KEYS);
    assert_eq!(frame["totals"]["actors"], 2 * KEYS);
    assert_eq!(items(&frame["actors"]).len(), 500);
    assert_eq!(client.request("GET /readyz").status, 200);
}

#[test]
fn deadlock_of_a_key_is_named() {
    let client = Client::new(quick());
    let rooms = idle_rooms(&client.system);
    rooms.get("1").ask_to_hold(rooms.get("1")).unwrap();
    assert_eq!(problem_of(&client, r#"Room["1"]"#)["check"], "circle");
}
