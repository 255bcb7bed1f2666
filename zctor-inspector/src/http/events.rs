//! Answers about events: one with its backtrace, and the stream.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use hyper::body::Bytes;
use hyper::header::HeaderValue;
use serde_json::json;
use tokio::sync::mpsc;
use tokio::task::{spawn_blocking, spawn_local};
use tokio::time::timeout;

use super::answer::{Answer, Refusal, respond, respond_json};
use super::server::Server;
use crate::model::encode::append;
use crate::model::event::{Event, Kind};
use crate::model::text::{bounded, counted};

const BACKTRACE_BYTES: usize = 32 << 10;
/// The size from which no more lines are added to a part of a stream.
const PART_BYTES: usize = 16 << 10;
/// The time between two empty lines, by which a reader that has gone is noticed.
const KEEP_ALIVE: Duration = Duration::from_secs(5);

pub(super) async fn one(server: &Server, n: u64) -> Answer {
    let event = server
        .recorder
        .borrow()
        .history
        .events()
        .find(|event| event.n == n)
        .cloned();
    let mut event = json!(event.ok_or(Refusal::NoSuchEvent)?);
    event["backtrace"] = backtraces(server, |number| number == n)
        .await?
        .remove(&n)
        .into();
    Ok(respond_json(&event))
}

/// Returns the backtraces of the wanted events. Symbols are looked up on another thread: the first
/// time takes up to seconds.
pub(super) async fn backtraces(
    server: &Server,
    wanted: impl Fn(u64) -> bool,
) -> Result<BTreeMap<u64, String>, Refusal> {
    let panics: Vec<_> = server
        .recorder
        .borrow()
        .panics()
        .filter(|(n, _)| wanted(*n))
        .cloned()
        .collect();
    if panics.is_empty() {
        return Ok(BTreeMap::new());
    }
    let permit = Arc::clone(&server.symbols).acquire_owned().await;
    let texts = spawn_blocking(move || {
        let _permit = permit;
        let texts = panics.iter().filter_map(|(n, crash)| {
            let text = bounded(crash.backtrace()?, BACKTRACE_BYTES);
            Some((*n, without_hook(&text).to_owned()))
        });
        texts.collect()
    });
    texts.await.map_err(Refusal::internal)
}

/// Cuts the frames of the panic hook and of the panic itself. A backtrace without the marker of
/// `std`, as that of a stripped program, stays whole.
fn without_hook(backtrace: &str) -> &str {
    const MARKER: &str = "__rust_end_short_backtrace";
    let Some(marker) = backtrace.find(MARKER) else {
        return backtrace;
    };
    let is_of_panic = |line: &&str| {
        line.trim_start().starts_with("at ")
            || [
                MARKER,
                "rust_begin_unwind",
                "core::panicking::",
                "std::panicking::",
            ]
            .iter()
            .any(|name| line.contains(name))
    };
    let lines = backtrace[marker..].split_inclusive('\n');
    &backtrace[marker + lines.take_while(is_of_panic).map(str::len).sum::<usize>()..]
}

pub(super) fn stream(server: &Rc<Server>, since: Option<u64>, limit: Option<u64>) -> Answer {
    let permit = Arc::clone(&server.streams)
        .try_acquire_owned()
        .map_err(|_| Refusal::TooMany("event streams"))?;
    let newest = server.recorder.borrow().last_event();
    let cursor = Cursor {
        last: since.map_or(newest, |since| since.min(newest)),
        left: limit.unwrap_or(u64::MAX),
    };
    let (sender, receiver) = mpsc::channel(1);
    spawn_local(feed(Rc::clone(server), cursor, sender));
    let mut response = respond("application/x-ndjson", []);
    // Without this header nginx holds lines back until its buffer is full.
    let unbuffered = HeaderValue::from_static("no");
    response
        .headers_mut()
        .insert("x-accel-buffering", unbuffered);
    response.body_mut().stream = Some(receiver);
    response.body_mut().permit = Some(permit);
    Ok(response)
}

/// Sends lines from the history, as fast as the client reads them.
async fn feed(server: Rc<Server>, mut cursor: Cursor, sender: mpsc::Sender<Bytes>) {
    let pause = KEEP_ALIVE.min(server.settings.client_timeout / 3);
    while cursor.left > 0
        && let Ok(place) = sender.reserve().await
    {
        let next = async {
            loop {
                let lines = cursor.read(server.recorder.borrow().history.events());
                if !lines.is_empty() || server.ended.get() {
                    return lines;
                }
                server.new_frame.notified().await;
            }
        };
        match timeout(pause, next).await {
            Ok(lines) if lines.is_empty() => return,
            Ok(lines) => place.send(lines.into()),
            Err(_) => place.send("\n".into()),
        }
    }
}

/// The position of a stream.
struct Cursor {
    last: u64,
    /// The number of lines until its end.
    left: u64,
}

impl Cursor {
    /// Returns the next lines, with an event `missed` for each gap in the numbers.
    fn read<'a>(&mut self, events: impl Iterator<Item = &'a Event>) -> Vec<u8> {
        let mut lines = Vec::new();
        let start = self.last;
        for event in events.filter(|event| event.n > start) {
            let gap = event.n - self.last - 1;
            let missed = (gap > 0).then(|| {
                let text = format!("{} no longer kept", counted(gap, "event"));
                Event {
                    n: event.n - 1,
                    frame: event.frame,
                    ..Event::new(event.at, Kind::Missed, None, text)
                }
            });
            for event in missed.iter().chain([event]) {
                if self.left == 0 || lines.len() >= PART_BYTES {
                    return lines;
                }
                append(&mut lines, event);
                lines.push(b'\n');
                (self.last, self.left) = (event.n, self.left - 1);
            }
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_reader_is_told_how_many_events_it_missed() {
        let kept = [7, 8, 9].map(|n| Event {
            n,
            ..Event::new(0.0, Kind::Crashed, None, format!("crash {n}"))
        });
        let lines = Cursor { last: 2, left: 3 }.read(kept.iter());
        let events = serde_json::Deserializer::from_slice(&lines).into_iter::<serde_json::Value>();
        let texts: Vec<_> = events.map(|event| event.unwrap()["text"].clone()).collect();
        assert_eq!(texts, ["4 events no longer kept", "crash 7", "crash 8"]);
    }
}
