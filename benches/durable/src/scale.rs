//! The start and the memory of a process whose store has many keys and timers.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use rusqlite::Connection;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::process::resident_mib;

#[actor(durable, key = String)]
enum Reminder {
    Set,
    #[query]
    #[reply(u64)]
    Count,
    #[internal]
    Ring,
}

#[derive(Default, serde::Serialize, serde::Deserialize)]
struct ReminderState {
    count: u64,
}

#[handlers]
impl ReminderActor for ReminderState {
    fn set(&mut self, ctx: &mut Context<Reminder>) {
        self.count += 1;
        ctx.timer("ring")
            .after(Duration::from_secs(86_400), Reminder::Ring);
    }
    fn count(&self) -> u64 {
        self.count
    }
    fn ring(&mut self) {}
}

/// Grows one store by SQL, and starts a process on each size.
pub fn curve(folder: &Path) {
    let file = folder.join("reminders.db");
    let start = |keys: u64| {
        let mut command = Command::new(std::env::current_exe().unwrap());
        assert!(
            command
                .args(["start", &keys.to_string()])
                .arg(&file)
                .status()
                .unwrap()
                .success()
        );
    };
    start(0);
    let mut before = 0;
    for keys in [10_000_i64, 100_000, 1_000_000, 10_000_000] {
        let numbers =
            "WITH RECURSIVE n(i) AS (SELECT ?1 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < ?2)";
        let states = "INSERT INTO zctor_states SELECT kind, printf('k%08d', i), version, state
            FROM n, (SELECT * FROM zctor_states WHERE kind = 'Reminder' AND key = 'first')";
        let timers = "INSERT INTO zctor_messages
            SELECT kind, timer, printf('k%08d', i), lane, position, shard, i, due + i, period, attempts, body
            FROM n, (SELECT * FROM zctor_messages WHERE kind = 'Reminder' AND timer = 1 AND key = 'first')";
        let connection = Connection::open(&file).unwrap();
        connection
            .execute(&format!("{numbers} {states}"), [before, keys])
            .unwrap();
        connection
            .execute(&format!("{numbers} {timers}"), [before / 10, keys / 10])
            .unwrap();
        drop(connection);
        start(keys.cast_unsigned());
        before = keys;
    }
}

/// The main function of that process.
pub async fn start(keys: u64, file: &Path) {
    let (begun, system) = (Instant::now(), System::on_tokio().unwrap());
    let store = Store::open(&system, file).await.unwrap();
    let reminders = Reminder::durable(&store, |_| ReminderState::default())
        .await
        .unwrap();
    reminders.get("first").set().await.unwrap();
    let (took, at_start) = (begun.elapsed(), resident_mib(std::process::id()));
    if keys > 0 {
        for key in (0..keys).step_by(keys as usize / 10_000) {
            assert!(reminders.get(format!("k{key:08}")).count().await.unwrap() > 0);
        }
        println!(
            "{keys} keys and {} timers: first commit after {took:.1?} with {at_start} MiB; {} MiB with 10000 active keys",
            keys / 10,
            resident_mib(std::process::id())
        );
    }
    system.shutdown().await.unwrap();
}
