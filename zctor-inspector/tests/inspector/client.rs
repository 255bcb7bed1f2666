//! A client that sends exactly the bytes of a test, to the test's own inspector.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;
use zctor::{Metrics, System};
use zctor_inspector::{Builder, Inspector};

pub const PATIENCE: Duration = Duration::from_secs(60);
pub const ANY_PORT: &str = "127.0.0.1:0";

pub fn system() -> System {
    System::builder()
        .name("test")
        .workers(2)
        .quiet()
        .metrics(Metrics::Sampled)
        .build()
        .unwrap()
}

/// Returns settings with frequent frames, and limits that a slow machine does not reach.
pub fn quick() -> Builder {
    Inspector::builder()
        .interval(Duration::from_millis(40))
        .stuck_after(PATIENCE)
        .client_timeout(PATIENCE)
}

#[track_caller]
pub fn eventually<T>(mut attempt: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(result) = attempt() {
            return result;
        }
        assert!(begun.elapsed() < PATIENCE, "it did not happen");
        thread::sleep(Duration::from_millis(15));
    }
}

pub fn items(array: &Value) -> &[Value] {
    array.as_array().unwrap()
}

/// Returns the item with a value in a field, or null.
pub fn item<'a>(array: &'a Value, field: &str, value: impl Into<Value>) -> &'a Value {
    let value = value.into();
    items(array)
        .iter()
        .find(|item| item[field] == value)
        .unwrap_or(&Value::Null)
}

#[derive(Debug)]
pub struct Response {
    /// Zero if the connection was closed without an answer.
    pub status: u16,
    pub head: String,
    pub body: String,
}

impl Response {
    /// Reads until the server closes the connection.
    pub fn read(mut stream: impl Read) -> Response {
        let mut bytes = Vec::new();
        if let Err(error) = stream.read_to_end(&mut bytes) {
            assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset);
        }
        let text = String::from_utf8_lossy(&bytes);
        let (head, body) = text.split_once("\r\n\r\n").unwrap_or_default();
        let status = head
            .split(' ')
            .nth(1)
            .map_or(0, |code| code.parse().unwrap());
        Response {
            status,
            head: head.to_owned(),
            body: body.to_owned(),
        }
    }

    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap()
    }

    /// Returns `200`, or the status with the code of the error.
    pub fn outcome(&self) -> String {
        match self.status {
            200 => "200".to_owned(),
            status => format!("{status} {}", self.json()["error"].as_str().unwrap()),
        }
    }
}

pub struct Client {
    pub system: System,
    pub inspector: Inspector,
}

impl Client {
    pub fn new(settings: Builder) -> Client {
        Client::of(system(), settings)
    }

    pub fn of(system: System, settings: Builder) -> Client {
        let inspector = settings.serve(&system, ANY_PORT).unwrap();
        Client { system, inspector }
    }

    pub fn open(&self, bytes: impl AsRef<[u8]>) -> TcpStream {
        let mut stream = TcpStream::connect(self.inspector.address()).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        // The server may refuse before it has read all.
        let _ = stream.write_all(bytes.as_ref());
        stream
    }

    pub fn with_headers(&self, line: &str, headers: &[&str]) -> Response {
        let headers = [headers, &["Connection: close"]].concat().join("\r\n");
        Response::read(self.open(format!("{line} HTTP/1.1\r\n{headers}\r\n\r\n")))
    }

    pub fn request(&self, line: &str) -> Response {
        self.with_headers(line, &["Host: localhost"])
    }

    pub fn get(&self, path: &str) -> Value {
        self.request(&format!("GET {path}")).json()
    }

    /// Asks until the answer meets a condition.
    #[track_caller]
    pub fn until(&self, path: &str, condition: impl Fn(&Value) -> bool) -> Value {
        let begun = Instant::now();
        eventually(|| {
            let answer = self.get(path);
            assert!(begun.elapsed() < PATIENCE / 2, "the last answer: {answer}");
            Some(answer).filter(&condition)
        })
    }

    #[track_caller]
    pub fn frame(&self, condition: impl Fn(&Value) -> bool) -> Value {
        self.until("/api/live", |live| condition(&live["frame"]))["frame"].take()
    }

    /// Returns a frame that was taken after the call.
    pub fn next_frame(&self) -> Value {
        let n = self.get("/api/live")["n"].take();
        self.frame(|frame| frame["n"] != n)
    }
}
