//! An HTTP client that tells a request that was never sent from one whose answer was lost.

use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use crate::port::loopback;
use crate::{patience, wait_for};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Response {
    /// There was no connection, so the server has not seen the request.
    Refused,
    /// The connection has ended or timed out before the whole answer.
    Interrupted,
    /// The status, and the body without the space around it.
    Http(u16, String),
}

impl Response {
    pub fn status(&self) -> Option<u16> {
        match self {
            Response::Http(status, _) => Some(*status),
            _ => None,
        }
    }

    pub fn body(&self) -> &str {
        match self {
            Response::Http(_, body) => body,
            _ => "",
        }
    }

    /// Returns false if the client has to repeat the request to learn its result.
    pub fn is_answer(&self) -> bool {
        self.status().is_some_and(|status| status != 503)
    }

    /// Returns the body of a success, if it is a number.
    pub fn number(&self) -> Option<u64> {
        (self.body().parse().ok()).filter(|_| self.status() == Some(200))
    }
}

#[derive(Clone, Debug)]
pub struct Request {
    method: &'static str,
    path: String,
    id: Option<String>,
    timeout: Duration,
}

impl Request {
    pub fn get(path: impl Into<String>) -> Request {
        Request {
            method: "GET",
            path: path.into(),
            id: None,
            timeout: patience(),
        }
    }

    pub fn post(path: impl Into<String>) -> Request {
        let method = "POST";
        Request {
            method,
            ..Request::get(path)
        }
    }

    /// Sets the `Idempotency-Key`.
    pub fn id(self, id: impl Into<String>) -> Request {
        let id = Some(id.into());
        Request { id, ..self }
    }

    pub fn timeout(self, timeout: Duration) -> Request {
        Request { timeout, ..self }
    }

    /// Sends the request to a loopback port, and does not wait for the answer.
    pub fn send(&self, port: u16) -> Call {
        self.send_to(loopback(port))
    }

    pub(crate) fn send_to(&self, address: SocketAddr) -> Call {
        let Ok(mut stream) = TcpStream::connect_timeout(&address, self.timeout) else {
            return Call(Err(Response::Refused));
        };
        // An answer in HTTP/1.0 has no chunks, and ends with the connection.
        let Request { method, path, .. } = self;
        let mut head = format!("{method} {path} HTTP/1.0\r\nHost: {address}\r\n");
        if let Some(id) = &self.id {
            head += &format!("Idempotency-Key: {id}\r\n");
        }
        head += "Content-Length: 0\r\nConnection: close\r\n\r\n";
        let sent = (stream.set_read_timeout(Some(self.timeout)))
            .and_then(|()| stream.write_all(head.as_bytes()));
        Call(sent.map(|()| stream).map_err(|_| Response::Interrupted))
    }
}

/// A request that has been sent.
pub struct Call(Result<TcpStream, Response>);

impl Call {
    /// Waits until the first 4 KiB of a response that may still be open contain `text`.
    #[track_caller]
    pub fn wait_for_text(&self, text: &str) {
        let (stream, mut bytes) = (self.0.as_ref().unwrap(), [0; 4096]);
        wait_for(&format!("the response has {text:?}"), || {
            let length = stream.peek(&mut bytes).map_err(|error| error.to_string())?;
            let found = String::from_utf8_lossy(&bytes[..length]).into_owned();
            found.contains(text).then_some(()).ok_or(found)
        });
    }

    /// Returns true if the response has begun, or will never come. It does not wait.
    pub fn is_answered(&self) -> bool {
        let Ok(stream) = &self.0 else {
            return true;
        };
        stream.set_nonblocking(true).unwrap();
        let peeked = stream.peek(&mut [0]);
        stream.set_nonblocking(false).unwrap();
        !peeked.is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
    }

    /// Returns each whole line of the response as it arrives, until the connection ends or times out.
    pub fn lines(self) -> impl Iterator<Item = String> {
        let mut reader = self.0.ok().map(BufReader::new);
        std::iter::from_fn(move || {
            let mut line = String::new();
            reader.as_mut()?.read_line(&mut line).ok()?;
            line.ends_with('\n').then(|| line.trim_end().to_owned())
        })
    }

    pub fn response(self) -> Response {
        let mut text = String::new();
        match self.0.map(|mut stream| stream.read_to_string(&mut text)) {
            Ok(Ok(_)) => parse(&text).unwrap_or(Response::Interrupted),
            Ok(Err(_)) => Response::Interrupted,
            Err(failure) => failure,
        }
    }
}

pub(crate) fn parse(text: &str) -> Option<Response> {
    let (head, body) = text.split_once("\r\n\r\n")?;
    let status = head.split(' ').nth(1)?.parse().ok()?;
    let mut headers = head.lines().filter_map(|line| line.split_once(':'));
    let length = headers.find(|(name, _)| name.eq_ignore_ascii_case("content-length"));
    // A killed server may have sent a part of a number.
    let is_whole = length.is_none_or(|(_, length)| length.trim().parse() == Ok(body.len()));
    is_whole.then(|| Response::Http(status, body.trim().to_owned()))
}
