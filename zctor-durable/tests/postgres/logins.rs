//! A proxy that ends each connection soon after its login.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::thread;

use zctor_durable::{ErrorKind, Store};
use zctor_rig::{Server, url};

use crate::rig::system;
use crate::support::within;

/// The message by which the server ends a login or a statement.
const READY: &[u8] = b"Z\0\0\0\x05I";

/// Forwards a connection until the server has answered its first statement.
fn forward(mut client: TcpStream, port: u16) -> io::Result<()> {
    let mut server = TcpStream::connect(("127.0.0.1", port))?;
    let (mut from, mut to) = (client.try_clone()?, server.try_clone()?);
    thread::spawn(move || io::copy(&mut from, &mut to));
    let (mut buffer, mut answers) = ([0; 1 << 16], 0);
    while answers < 2 {
        let length @ 1.. = server.read(&mut buffer)? else {
            break;
        };
        answers += buffer[..length]
            .windows(READY.len())
            .filter(|it| *it == READY)
            .count();
        client.write_all(&buffer[..length])?;
    }
    client
        .shutdown(Shutdown::Both)
        .and(server.shutdown(Shutdown::Both))
}

#[test]
#[ignore = "needs PostgreSQL"]
fn start_fails_after_a_few_logins() {
    within(5, || {
        let (server, listener) = (Server::start(), TcpListener::bind("127.0.0.1:0").unwrap());
        let (port, proxy) = (server.port(), listener.local_addr().unwrap().port());
        let logins = Arc::new(AtomicUsize::new(0));
        let count = Arc::clone(&logins);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                count.fetch_add(1, SeqCst);
                thread::spawn(move || forward(client, port));
            }
        });
        // The close races with the next statement, and either may come first.
        for _ in 0..10 {
            let opened = Store::open(&system(), url(&[proxy]) + "?sslmode=disable").wait();
            let error = opened.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
            assert!(error.to_string().contains("closed"), "{error}");
            assert!(logins.swap(0, SeqCst) <= 10, "{error}");
        }
    });
}
