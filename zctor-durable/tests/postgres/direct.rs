//! The setting `direct_connection`, where it is right and where it is wrong.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

use zctor_durable::Store;

use crate::postgres::proxy::Proxy;
use crate::postgres::{Bouncer, Server, url};
use crate::rig::{Node, system};
use crate::support::{eventually, within};

/// Starts a proxy that gives each client a session, but makes up its process ID. Returns its port.
fn renumbering_proxy(to: u16) -> u16 {
    fn answer(mut server: TcpStream, mut client: TcpStream) -> io::Result<u64> {
        let mut header = [0; 5];
        while header[0] != b'K' {
            server.read_exact(&mut header)?;
            let length = u32::from_be_bytes(header[1..].try_into().unwrap());
            let mut body = vec![0; length as usize - 4];
            server.read_exact(&mut body)?;
            if header[0] == b'K' {
                body[0] ^= 0x40;
            }
            client.write_all(&[&header[..], &body].concat())?;
        }
        io::copy(&mut server, &mut client)
    }

    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || -> io::Result<()> {
        loop {
            let mut client = listener.accept()?.0;
            let mut server = TcpStream::connect(("127.0.0.1", to))?;
            client.set_nodelay(true)?;
            server.set_nodelay(true)?;
            let back = (server.try_clone()?, client.try_clone()?);
            thread::spawn(|| answer(back.0, back.1));
            thread::spawn(move || {
                let _ = io::copy(&mut client, &mut server);
                server.shutdown(Shutdown::Both)
            });
        }
    });
    port
}

/// Runs two nodes, and checks their balances, their statements and the connection that they show.
fn assert_connection(port: u16, is_claimed: bool, expected: &str) {
    let proxy = Proxy::to_postgres(port);
    let nodes = [(); 2].map(|()| {
        let mut builder = Store::builder(url(&[proxy.port()]) + "?sslmode=disable");
        if is_claimed {
            builder = builder.direct_connection();
        }
        let system = system();
        Node::on(builder.open(&system).wait().unwrap(), system)
    });
    thread::scope(|scope| {
        for (number, node) in nodes.iter().cycle().take(6).enumerate() {
            let key = format!("{}-{number}", proxy.port());
            scope.spawn(move || (1..=30).for_each(|sum| assert_eq!(node.deposit(&key, 1), sum)));
        }
    });
    for node in nodes {
        eventually("the connection is shown", || {
            format!("{:?}", zctor_health::collect(&node.system).rows)
                .contains(&format!("{expected:?}"))
        });
        node.stop();
    }
    let counts = proxy.counts();
    assert_eq!(
        counts.named + counts.followers > 0,
        expected == "direct",
        "{counts:?}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn proxy_that_replaces_the_process_id_is_direct_only_with_the_setting() {
    within(20, || {
        let server = Server::start();
        assert_connection(server.port(), false, "direct");
        let port = renumbering_proxy(server.port());
        assert_connection(port, false, "pooled");
        assert_connection(port, true, "direct");
    });
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn wrong_setting_behind_pgbouncer_is_ignored() {
    within(20, || {
        let server = Server::start();
        // With one session, the process ID never changes.
        for sessions in [1, 4] {
            let bouncer = Bouncer::start_for(&server, "postgres", server.password(), sessions);
            assert_connection(bouncer.port(), true, "pooled");
        }
        let total = "SELECT sum((state::json ->> 'cents')::int) FROM zctor.zctor_states";
        assert_eq!(server.sql(total), "360");
    });
}
