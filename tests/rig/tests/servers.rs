//! The promises of the rig on which other tests rely without checking them.

#![cfg(target_os = "linux")]

use std::io::{self, BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs};

use zctor_rig::{Pgpool, Replication, Server, program, run, wait_until};

/// Set in a process that a test has started for itself.
const CHILD: &str = "ZCTOR_RIG_CHILD";

fn rerun(test: &str) -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args([test, "--exact", "--include-ignored", "--nocapture"]);
    command.env(CHILD, "1");
    command
}

#[test]
fn wrong_folder_of_postgres_is_not_replaced_by_installed_one() {
    if env::var_os(CHILD).is_some() {
        program("postgres");
        return;
    }
    let mut child = rerun("wrong_folder_of_postgres_is_not_replaced_by_installed_one");
    let output = child
        .env("ZCTOR_POSTGRES", env!("CARGO_MANIFEST_DIR"))
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && errors.contains("ZCTOR_POSTGRES is"),
        "{errors}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn promoted_synchronous_standby_has_each_commit() {
    let primary = Server::start();
    let version = primary.sql("SHOW server_version");
    assert!(run(Command::new(program("postgres")).arg("--version")).contains(&version));
    println!("PostgreSQL {version}");
    let standby = primary.replica(Replication::Synchronous);
    primary.sql("CREATE TABLE numbers AS SELECT 1 AS number");
    primary.crash();
    standby.promote();
    standby.sql("INSERT INTO numbers VALUES (2)");
    assert_eq!(standby.sql("SELECT sum(number) FROM numbers"), "3");
}

#[test]
#[ignore = "needs PostgreSQL and Pgpool-II"]
fn killed_test_leaves_no_server_and_no_folder() {
    if env::var_os(CHILD).is_some() {
        let primary = Server::start();
        let standby = primary.replica(Replication::Asynchronous);
        let pgpool = Pgpool::start(&primary, &standby);
        let (pid, folder) = (primary.pid().unwrap(), primary.folder().path().display());
        println!("\nrunning: {} {pid} {folder}", pgpool.port());
        io::stdin().read_line(&mut String::new()).unwrap();
        return;
    }
    let mut child = rerun("killed_test_leaves_no_server_and_no_folder");
    let mut child = child
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap())
        .lines()
        .map(Result::unwrap);
    let line = lines.find(|line| line.starts_with("running: ")).unwrap();
    let [_, port, pid, folder] = Vec::from_iter(line.splitn(4, ' '))[..] else {
        panic!("{line}");
    };
    let port: u16 = port.parse().unwrap();
    // The children of Pgpool share its listener.
    let is_listening = || {
        let sockets = fs::read_to_string("/proc/net/tcp").unwrap();
        sockets.contains(&format!(":{port:04X} 00000000:0000 0A"))
    };
    // An orphan that has exited may stay a zombie, which has no command line.
    let is_running = || fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| !line.is_empty());
    wait_until("the servers are seen", || is_listening() && is_running());

    child.kill().unwrap();
    child.wait().unwrap();
    wait_until("all is gone", || {
        !is_listening() && !is_running() && !Path::new(folder).exists()
    });
}
