//! A proxy between one client and a test's NATS server, which loses messages and connections.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

use super::nats_server::Server;

/// A message to the client that ends in these bytes is dropped.
pub const DROP: &[u8] = b"drop this";
/// Like [`DROP`], but the connection is closed too.
pub const CUT: &[u8] = b"cut here";
/// Like [`DROP`], but the proxy reads no more from this connection.
pub const STALL: &[u8] = b"stall here";

/// Starts a proxy, and returns its URL.
pub fn start(server: &Server) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("nats://{}", listener.local_addr().unwrap());
    let address = format!("127.0.0.1:{}", server.port);
    thread::spawn(move || -> io::Result<()> {
        loop {
            let (client, server) = (listener.accept()?.0, TcpStream::connect(&address)?);
            thread::scope(|scope| {
                scope.spawn(|| io::copy(&mut &client, &mut &server));
                if forward(&server, &client).is_err() {
                    let _ = client.shutdown(Shutdown::Both);
                }
            });
        }
    });
    url
}

/// Copies to the client. Returns `Ok` to stall, and an error to close the connection.
fn forward(server: &TcpStream, mut client: &TcpStream) -> io::Result<()> {
    let mut server = BufReader::new(server);
    loop {
        let mut line = String::new();
        server.read_line(&mut line)?;
        let mut body = Vec::new();
        if line.starts_with("MSG ") || line.starts_with("HMSG ") {
            let length: usize = line.split_whitespace().last().unwrap().parse().unwrap();
            body.resize(length + 2, 0);
            server.read_exact(&mut body)?;
        }
        let payload = body.trim_ascii_end();
        if line.is_empty() || payload.ends_with(CUT) {
            return Err(io::ErrorKind::ConnectionAborted.into());
        } else if payload.ends_with(STALL) {
            return Ok(());
        } else if !payload.ends_with(DROP) {
            client.write_all(&[line.as_bytes(), &body].concat())?;
        }
    }
}
