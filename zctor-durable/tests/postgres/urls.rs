//! Locations that must connect. The unit tests of `location` and `endpoint` have many more forms.

use std::env;

use crate::postgres::{Folder, Server};
use crate::rig::{Node, connects, succeeds};
use crate::support::{child_process, within};

#[test]
#[ignore = "needs PostgreSQL"]
fn all_forms_reach_the_same_store() {
    within(5, || {
        let sockets = Folder::new();
        let sockets = sockets.path().to_str().unwrap();
        let server = Server::start_with(&[("unix_socket_directories", sockets)]);
        let (port, password) = (server.port(), server.password());
        let url = server.url();
        let forms = [
            format!("\u{feff}DATABASE_URL=\"{url}?pgbouncer=true&connection_limit=1\"\r\n"),
            format!(
                "jdbc:postgresql://127.0.0.1:{port}/postgres?user=postgres&password={password}"
            ),
            format!("host=127.0.0.1 port={port} user=postgres password='{password}' sslmode=allow"),
            format!(
                "postgresql:///postgres?host={sockets}&port={port}&user=postgres&sslmode=require"
            ),
        ];
        for (form, count) in forms.iter().zip(1..) {
            let node = Node::start(form);
            assert_eq!(node.deposit("alice", 1), count, "{form}");
            node.stop();
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn special_characters_reach_the_server_unchanged() {
    within(5, || {
        let server = Server::start();
        server.sql(
            r#"CREATE ROLE "ada@corp" LOGIN PASSWORD 'secret@#/?% é';
            CREATE DATABASE "my shop" OWNER "ada@corp";"#,
        );
        let node = Node::start(format!(
            "postgres://ada%40corp:secret@#%2F%3F%25%20é@127.0.0.1:{}/my%20shop?schema=My%20%22App",
            server.port()
        ));
        node.deposit("alice", 1);
        let seen = server.sql(
            r#"\c "my shop"
            SELECT key FROM "My ""App".zctor_states;
            SELECT DISTINCT application_name FROM pg_stat_activity WHERE usename = 'ada@corp';"#,
        );
        assert_eq!(seen, "alice\nzctor");
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn password_comes_from_the_variable() {
    within(5, || {
        let mut child = child_process(|| connects(&env::var("URL").unwrap()));
        let server = Server::start();
        child.env(
            "URL",
            format!("postgres://postgres@127.0.0.1:{}", server.port()),
        );
        succeeds(child.env("PGPASSWORD", format!("{}\n", server.password())));
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn stopped_server_and_standby_before_the_primary_are_skipped() {
    within(5, || {
        let (stopped, standby, primary) = (Server::start(), Server::standby(&[]), Server::start());
        stopped.stop();
        let hosts = [&stopped, &standby, &primary].map(|s| format!("127.0.0.1:{}", s.port()));
        let (password, hosts) = (primary.password(), hosts.join(","));
        let node = Node::start(format!("postgres://postgres:{password}@{hosts}/postgres"));
        node.deposit("alice", 1);
        assert_eq!(primary.sql("SELECT key FROM zctor.zctor_states"), "alice");
        node.stop();
    });
}
