//! A small HTTP client, which leaves most of the processor to the server.

use std::io::{self, Write};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

pub struct Client {
    stream: TcpStream,
    buffer: Vec<u8>,
}

impl Client {
    pub async fn connect(port: u16) -> io::Result<Client> {
        let stream = TcpStream::connect(("127.0.0.1", port)).await?;
        stream.set_nodelay(true)?;
        let buffer = Vec::with_capacity(1024);
        Ok(Client { stream, buffer })
    }

    /// Sends `line`, such as `GET /`, and returns the body of a successful answer.
    pub async fn request(&mut self, line: &str, json: &str, id: Option<u64>) -> io::Result<&str> {
        let buffer = &mut self.buffer;
        buffer.clear();
        write!(
            buffer,
            "{line} HTTP/1.1\r\nhost: bank\r\ncontent-length: {}\r\n",
            json.len()
        )?;
        if !json.is_empty() {
            buffer.extend(b"content-type: application/json\r\n");
        }
        if let Some(id) = id {
            write!(buffer, "idempotency-key: {id:016x}\r\n")?;
        }
        write!(buffer, "\r\n{json}")?;
        self.stream.write_all(buffer).await?;
        buffer.clear();
        let start = loop {
            if self.stream.read_buf(buffer).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            if let Some(start) = body_start(buffer) {
                break start;
            }
        };
        let answer = str::from_utf8(buffer).map_err(io::Error::other)?;
        if !answer.starts_with("HTTP/1.1 2") {
            return Err(io::Error::other(answer.to_owned()));
        }
        Ok(&answer[start..])
    }
}

/// Returns where the body begins, if the answer is complete.
fn body_start(answer: &[u8]) -> Option<usize> {
    let (head, body) = str::from_utf8(answer).ok()?.split_once("\r\n\r\n")?;
    let length = head
        .lines()
        .find_map(|line| line.strip_prefix("content-length: "));
    (body.len() >= length?.parse().ok()?).then_some(head.len() + 4)
}
