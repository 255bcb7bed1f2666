//! Judges the indexes that the nodes rebuild by their bound, which internals/durable.md has under "Vacuum".
//!
//! Such an index grows and shrinks in steps, so a comparison of two stretches would depend on where the steps fall.

use std::collections::BTreeMap;
use std::time::Duration;

use zctor_rig::Server;

/// The tables of these indexes, as a list in SQL.
pub const TABLES: &str = "('zctor_messages', 'zctor_receipts', 'zctor_failures')";
const SLACK: u64 = 256 << 10;
/// The pause between two checks of a node, plus the pause between two samples.
const CHECK: Duration = Duration::from_secs(310 + 30);
/// A check can meet a vacuum or a fail-over, or choose a larger index. So only the third has to rebuild the index.
const PATIENCE: Duration = CHECK.saturating_mul(3);

pub struct Size {
    pub index: String,
    pub bytes: u64,
    table_bytes: u64,
}

pub fn measure(server: &Server) -> Vec<Size> {
    let sizes = server.sql(&format!(
        "SELECT indexrelname, coalesce(pg_relation_size(indexrelid), 0), pg_table_size(relid)
        FROM pg_stat_user_indexes WHERE relname IN {TABLES} AND indexrelname !~ '_cc(new|old)[0-9]*$'",
    ));
    let sizes = sizes.lines().map(|line| {
        let mut fields = line.split('|');
        Size {
            index: fields.next().unwrap().to_owned(),
            bytes: fields.next().unwrap().parse().unwrap(),
            table_bytes: fields.next().unwrap().parse().unwrap(),
        }
    });
    sizes.collect()
}

#[derive(Default)]
pub struct Histories(BTreeMap<String, History>);

#[derive(Default)]
struct History {
    bytes: u64,
    rebuilds: u32,
    last_rebuild: Option<Duration>,
    /// The size at the first check after that rebuild, or at the second, because the first can meet a vacuum.
    working_bytes: u64,
    above_since: Option<Duration>,
    longest_above: Duration,
}

impl Histories {
    /// Adds a sample. Call it only while one node keeps running, because a new process checks only after a pause.
    pub fn add(&mut self, time: Duration, size: &Size) {
        let it = self.0.entry(size.index.clone()).or_default();
        // Nothing but a rebuild shrinks an index. Zero is the size of one that was replaced during the query.
        if size.bytes < it.bytes {
            (it.rebuilds, it.last_rebuild) = (it.rebuilds + 1, Some(time));
        }
        it.bytes = size.bytes;
        if it.last_rebuild.is_some_and(|at| time <= at + 2 * CHECK) {
            it.working_bytes = size.bytes;
        }
        if size.bytes > size.table_bytes.max(it.working_bytes) * 3 / 2 + SLACK {
            let since = *it.above_since.get_or_insert(time);
            it.longest_above = it.longest_above.max(time.saturating_sub(since));
        } else {
            it.above_since = None;
        }
    }

    /// Prints each index, and returns those that have stayed above their bound for too long.
    pub fn find_bloated(&self) -> Vec<&str> {
        assert!(!self.0.is_empty(), "no index was measured");
        println!(
            "{:32} {:>10} {:>24}",
            "index", "rebuilds", "above its bound for, s"
        );
        for (name, it) in &self.0 {
            let seconds = it.longest_above.as_secs();
            println!("{name:32} {:10} {seconds:24}", it.rebuilds);
        }
        let bloated = self.0.iter().filter(|(_, it)| it.longest_above > PATIENCE);
        bloated.map(|(name, _)| &**name).collect()
    }
}

#[test]
fn index_that_stays_bloated_is_found_but_a_step_a_rebuild_and_a_busy_queue_are_not() {
    let mut histories = Histories::default();
    for minute in 0..60 {
        let mut add = |index: &str, kibibytes: u64| {
            let size = Size {
                index: index.to_owned(),
                bytes: kibibytes << 10,
                table_bytes: 100 << 10,
            };
            histories.add(Duration::from_mins(minute), &size);
        };
        add("never rebuilt", 100 + 10 * minute);
        add(
            "rebuilt once",
            100 + 30 * if minute < 12 { minute } else { minute - 12 },
        );
        add("step", if minute < 30 { 100 } else { 400 });
        add("rebuilt often", 100 + 50 * (minute % 15));
        add("busy queue", if minute == 5 { 16 } else { 5_000 });
    }
    assert_eq!(histories.find_bloated(), ["never rebuilt", "rebuilt once"]);
}
