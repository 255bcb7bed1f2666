//! Servers that a store cannot use. Each error names the cause and the remedy.

use std::net::TcpListener;

use tokio_postgres::NoTls;

use crate::postgres::{Bouncer, Server};
use crate::rig::is_refused;
use crate::support::within;

#[test]
#[ignore = "needs PostgreSQL"]
fn wrong_login_is_named() {
    within(5, || {
        let server = Server::start();
        let (bouncer, password) = (Bouncer::start(&server), server.password());
        for url in [server.url(), bouncer.url()] {
            let wrong = url.replace(password, "wrong-secret");
            is_refused(&wrong, &["authentication failed", "check the user name"]);
            is_refused(&url.replace(password, ""), &["PGPASSWORD"]);
        }
        let url = server.url();
        is_refused(&format!("{url}2"), &["postgres2", "CREATE DATABASE"]);
        is_refused(&format!("{url}?sslmode=require"), &["does not offer TLS"]);
        is_refused(&format!("{url}?channel_binding=require"), &["SCRAM"]);
        is_refused(&format!("{url}?sslmod=require"), &["mean `sslmode`"]);
        is_refused(
            &format!("{}?options=-cjit=off", bouncer.url()),
            &["ALTER ROLE"],
        );
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn server_that_is_down_or_not_ready_is_named() {
    within(5, || {
        let server = Server::standby(&[("hot_standby", "off")]);
        is_refused(&server.url(), &["the database system is", "try again"]);
        server.stop();
        let address = format!("127.0.0.1:{}", server.port());
        is_refused(&server.url(), &[&address, "refused", "server runs"]);
    });
}

#[test]
fn silent_server_times_out() {
    within(5, || {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let url = format!("postgres://ada:secret@{address}/shop?connect_timeout=1");
        is_refused(&url, &["did not answer within 1s", "`connect_timeout`"]);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn read_only_servers_are_each_named() {
    within(5, || {
        let standby = Server::standby(&[]);
        is_refused(&standby.url(), &["read-only", "primary"]);
        let locked = Server::start_with(&[("default_transaction_read_only", "on")]);
        let [first, second] = [&standby, &locked].map(|s| format!("127.0.0.1:{}", s.port()));
        let both = standby.url().replace(&first, &format!("{first},{second}"));
        let causes = [first, second].map(|host| format!("At {host}, the server is read-only"));
        is_refused(&both, &[&causes[0], &causes[1]]);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn server_without_free_connections_is_named() {
    within(5, || {
        let limits = [
            ("max_connections", "1"),
            ("superuser_reserved_connections", "0"),
        ];
        let server = Server::start_with(&limits);
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let held = runtime.block_on(tokio_postgres::connect(&server.url(), NoTls));
        let _held = held.unwrap();
        is_refused(&server.url(), &["too many clients", "`max_connections`"]);
    });
}
