//! As much of HTTP/1.1 as the exporter and the mock need: one request a connection, with a
//! `Content-Length`. It spares the example the crates of a full client and server.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use opentelemetry_http::{Bytes, HttpClient, HttpError, Request, Response};

const MAX_BYTES: u64 = 4 << 20;
const TIMEOUT: Duration = Duration::from_secs(10);

/// Reads a request or a response. Returns its first line and its body.
pub fn read(stream: &TcpStream) -> io::Result<(String, Vec<u8>)> {
    stream.set_read_timeout(Some(TIMEOUT))?;
    let mut reader = BufReader::new(stream.take(MAX_BYTES));
    let (mut first, mut length, mut body) = (String::new(), 0, Vec::new());
    reader.read_line(&mut first)?;
    for line in reader.by_ref().lines() {
        match line?.split_once(':') {
            Some((name, value)) if name.eq_ignore_ascii_case("content-length") => {
                length = value.trim().parse().map_err(io::Error::other)?;
            }
            Some(_) => {}
            None => break,
        }
    }
    reader.take(length).read_to_end(&mut body)?;
    Ok((first, body))
}

/// Writes a request or a response that begins with `head`.
pub fn write(mut stream: &TcpStream, head: &str, body: &[u8]) -> io::Result<()> {
    write!(stream, "{head}\r\nContent-Type: application/x-protobuf\r\n")?;
    write!(
        stream,
        "Connection: close\r\nContent-Length: {}\r\n\r\n",
        body.len()
    )?;
    stream.write_all(body)
}

/// A client that blocks, as the thread of a batch exporter allows.
#[derive(Debug)]
pub struct Client;

#[async_trait::async_trait]
impl HttpClient for Client {
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let host = request
            .uri()
            .authority()
            .ok_or("the endpoint has no host")?;
        let stream = TcpStream::connect(host.as_str())?;
        let head = format!("POST {} HTTP/1.1\r\nHost: {host}", request.uri().path());
        write(&stream, &head, request.body())?;
        let (first, body) = read(&stream)?;
        let status = first
            .split(' ')
            .nth(1)
            .ok_or("the response has no status")?;
        Ok(Response::builder().status(status).body(body.into())?)
    }
}
