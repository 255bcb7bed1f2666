//! The search among all active keys, most of which have no row.

use std::collections::BinaryHeap;
use std::fmt::Write;

use serde_json::{Value, json};

use super::answer::{Answer, Refusal, respond_json};
use super::server::Server;
use crate::keys::Pass;
use crate::model::text::{NAME_BYTES, bounded};

const RESULTS: usize = 20;

/// Finds the keys whose names have each word of the query, in any case, as page/search.js does. The
/// shortest names are kept, so that `7` finds the key 7 among the many that contain a 7.
pub(super) async fn search(server: &Server, query: &str) -> Answer {
    let system = server.running()?;
    let _permit = (server.searches.try_acquire()).map_err(|_| Refusal::TooMany("searches"))?;
    let query = query.to_lowercase();
    let words = Vec::from_iter(query.split_whitespace());
    let (mut pass, mut best, mut matches) = (Pass::begin(system), BinaryHeap::new(), 0_u64);
    while pass.step(system, |key| {
        let (id, name) = (key.id().get(), bounded(key.label(), NAME_BYTES));
        let mut text = name.to_lowercase();
        if query.contains('#') {
            let _ = write!(text, " {}#{id}", key.protocol().to_lowercase());
        }
        if words.iter().all(|word| text.contains(word)) {
            matches += 1;
            best.push((name.len(), id, name));
            if best.len() > RESULTS {
                best.pop();
            }
        }
    }) {
        // Frames and other requests share this thread.
        tokio::task::yield_now().await;
    }
    let mut recorder = server.recorder.borrow_mut();
    let keys = best.into_sorted_vec().into_iter().map(|(_, id, name)| {
        recorder.pin_key(id);
        json!({"id": id, "name": name})
    });
    let keys: Value = keys.collect();
    Ok(respond_json(&json!({"keys": keys, "matches": matches})))
}
