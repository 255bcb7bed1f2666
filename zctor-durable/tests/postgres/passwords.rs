//! Passwords that change while a node runs.

use std::error::Error;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;
use std::{env, fs, io, thread};

use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};
use zctor_durable::prelude::*;

use crate::postgres::{Folder, Server};
use crate::rig::{Node, has, system};
use crate::support::{child_process, eventually, within};
use crate::wallet::{Wallet, WalletState};

const END_ALL: &str =
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'zctor'";

fn node(system: zctor::System, store: Store) -> Node {
    let wallets = Wallet::durable(&store, |_| WalletState::default());
    Node {
        wallets: wallets.wait().unwrap(),
        system,
        store,
    }
}

/// Returns the URL of a new role, with a password that is wrong.
fn url_of_bank(server: &Server) -> String {
    server.sql("CREATE ROLE bank LOGIN SUPERUSER PASSWORD 'secret one'");
    format!("postgres://bank:old@127.0.0.1:{}/postgres", server.port())
}

#[test]
#[ignore = "needs PostgreSQL"]
fn each_new_connection_reads_the_mounted_secret() {
    within(10, || {
        let (server, folder, system) = (Server::start(), Folder::new(), system());
        let file = folder.write("password", "secret one\n");
        let builder = Store::builder(url_of_bank(&server)).password(move || {
            let file = file.clone();
            async move { fs::read_to_string(file) }
        });
        let store = builder.open(&system).wait().unwrap();
        let node = node(system, store);
        node.deposit("alice", 1);
        server.sql("ALTER ROLE bank PASSWORD 'secret two'");
        folder.write("password", "\u{feff}secret two\r\n");
        server.sql(END_ALL);
        assert_eq!(node.deposit("alice", 1), 2);
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn token_is_fetched_in_the_runtime_of_the_caller_and_again_after_failures() {
    within(20, || {
        let (server, system) = (Server::start(), system());
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let (id, troubles) = (runtime.handle().id(), Arc::new(AtomicU32::new(0)));
        let left = Arc::clone(&troubles);
        let url = format!("{}?connect_timeout=5", url_of_bank(&server));
        let builder = Store::builder(url).password(move || {
            let trouble = left.try_update(SeqCst, SeqCst, |left| left.checked_sub(1));
            async move {
                assert_eq!(tokio::runtime::Handle::current().id(), id);
                tokio::time::sleep(Duration::from_millis(1)).await;
                match trouble {
                    Ok(1) => Err("throttled"),
                    Ok(2) => panic!("no credentials"),
                    Ok(_) => pending().await,
                    Err(_) => Ok("secret one".to_owned()),
                }
            }
        });
        let config = Config::new("one", Direct::new("127.0.0.1:0")).leave_at_shutdown();
        let cluster = Cluster::join(&system, config).wait().unwrap();
        let store = runtime.block_on(builder.join(&cluster)).unwrap();
        let node = node(system, store);
        node.deposit("alice", 1);
        troubles.store(3, SeqCst);
        server.sql(END_ALL);
        eventually("logins are tried", || troubles.load(SeqCst) == 0);
        assert_eq!(node.deposit("alice", 1), 2);
        node.stop();
    });
}

#[test]
fn function_that_gives_no_password_is_named() {
    within(20, || {
        // The function is called before any connection is made.
        let folder = Folder::new();
        let url = format!(
            "host={} user=bank connect_timeout=",
            folder.path().display()
        );
        let open = |seconds: u32, fetch: fn() -> io::Result<String>| {
            let builder = Store::builder(format!("{url}{seconds}"));
            let opened = builder.password(move || async move { fetch() });
            opened.open(&system()).wait().unwrap_err()
        };
        let error = open(600, || Err(io::Error::other("throttled")));
        has(&error.to_string(), &["`password` has failed: throttled"]);
        let cause = error.source().and_then(Error::source).unwrap();
        assert!(cause.is::<io::Error>());
        let error = open(600, || panic!("no credentials"));
        has(&error.to_string(), &["has panicked", "no credentials"]);
        let error = open(600, || Ok("\n".to_owned()));
        has(&error.to_string(), &["empty"]);
        let error = open(1, || {
            loop {
                thread::park()
            }
        });
        has(&error.to_string(), &["within 1s", "`connect_timeout`"]);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn shortage_of_connections_is_logged_once() {
    within(20, || {
        let mut child = child_process(|| {
            let system = zctor::System::new().unwrap();
            let calls = Arc::new(AtomicU32::new(0));
            let counted = Arc::clone(&calls);
            // Only the first login works, until six have failed.
            let builder = Store::builder(env::var("URL").unwrap()).password(move || {
                let is_rotated = (1..=6).contains(&counted.fetch_add(1, SeqCst));
                let password = if is_rotated { "secret" } else { "secret one" };
                async move { io::Result::Ok(password.to_owned()) }
            });
            let store = builder.open(&system).wait().unwrap();
            let node = node(system, store);
            eventually("logins work", || {
                node.deposit("alice", 1);
                calls.load(SeqCst) > 7
            });
            node.stop();
        });
        let server = Server::start();
        let output = child.env("URL", url_of_bank(&server)).output().unwrap();
        let log = String::from_utf8(output.stderr).unwrap();
        has(&log, &["continues on the connections that it has"]);
        assert_eq!(log.matches("authentication failed").count(), 1);
        assert!(output.status.success() && !log.contains("secret"), "{log}");
    });
}
