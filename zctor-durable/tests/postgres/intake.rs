//! Jobs and tells in the caller's own transaction, with sqlx.

use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use zctor_durable::prelude::*;
use zctor_durable::{Enqueue, ErrorKind};
use zctor_rig::{Bouncer, Folder, Server, sqlx_program, url_as, wait_until};

use crate::notebook::{Notebook, NotebookState, World};
use crate::printer::{Printer, PrinterState};
use crate::rig::{Node, has};
use crate::support::{HANG, child_process};
use crate::wallet::Wallet;

/// A process that is killed when it is dropped.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        drop((self.0.kill(), self.0.wait()));
    }
}

/// A connection of sqlx, which is always in a transaction.
struct Session(Process);

impl Session {
    fn open(url: &str) -> Session {
        static PROGRAM: LazyLock<PathBuf> =
            LazyLock::new(|| sqlx_program(env!("CARGO_TARGET_TMPDIR"), "sqlx-session"));
        let mut command = Command::new(&*PROGRAM);
        command
            .env_clear()
            .arg(url)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        Session(Process(command.spawn().unwrap()))
    }

    fn answer(&mut self, line: &str) -> String {
        let (child, mut answer) = (&mut self.0.0, String::new());
        writeln!(child.stdin.as_mut().unwrap(), "{line}").unwrap();
        BufReader::new(child.stdout.as_mut().unwrap())
            .read_line(&mut answer)
            .unwrap();
        answer
    }

    #[track_caller]
    fn run(&mut self, line: &str) -> &mut Session {
        assert_eq!(self.answer(line), "ok\n");
        self
    }

    #[track_caller]
    fn add<P>(&mut self, message: Enqueue<P>) -> &mut Session {
        self.run(&line(message.to_sql().unwrap()))
    }
}

fn line((sql, parameter): (&str, Vec<u8>)) -> String {
    let hex = String::from_iter(parameter.iter().map(|byte| format!("{byte:02x}")));
    format!("{sql}\t{hex}")
}

/// Returns the statement of a message, with its parameter as a literal.
fn insert<P>(message: Enqueue<P>) -> String {
    let line = line(message.to_sql().unwrap());
    let (sql, hex) = line.split_once('\t').unwrap();
    sql.replace("$1", &format!("'\\x{hex}'")) + ";"
}

fn printing(url: &str, printer: &PrinterState) -> Node {
    let node = Node::start(url);
    Printer::worker(&node.store, printer.clone())
        .wait()
        .unwrap();
    node
}

fn print(node: &Node, number: u32) -> Enqueue<Printer> {
    node.store.job::<Printer>().print(number).timeout(HANG)
}

fn add_role(server: &Server, name: &str) {
    server.sql(&format!(
        "CREATE ROLE {name} LOGIN PASSWORD '{}'",
        server.password()
    ));
}

fn wait_until_all_is_handled(server: &Server) {
    let waiting =
        "SELECT (SELECT count(*) FROM zctor.zctor_intake) + count(*) FROM zctor.zctor_messages
        WHERE NOT timer OR kind = 'Printer'";
    wait_until("all is handled", || server.sql(waiting) == "0");
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer, and compiles sqlx"]
fn job_runs_only_if_its_transaction_commits_and_however_late() {
    let (server, folder) = (Server::start(), Folder::new());
    let (bouncer, printer) = (Bouncer::start(&server), PrinterState::in_folder(&folder));
    let [mut late, mut other] = [(); 2].map(|()| Session::open(&server.url()));
    let node = printing(&bouncer.url(), &printer);
    let serializable = "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE";
    late.run(serializable)
        .add(print(&node, 1))
        .add(print(&node, 4).id("same"));
    other.add(print(&node, 3).id("free")).run("rollback");
    other
        .run(serializable)
        .add(print(&node, 4).id("same"))
        .add(print(&node, 4).id("same"));
    other
        .add(print(&node, 6).id("free").after(Duration::from_secs(2)))
        .run("commit");
    let _started_meanwhile = printing(&server.url(), &printer);
    wait_until_all_is_handled(&server);
    assert_eq!(printer.numbers(), [4, 6]);

    late.run("commit");
    print(&node, 4).id("same").wait().unwrap();
    wait_until_all_is_handled(&server);
    assert_eq!(printer.numbers(), [1, 4, 6]);

    server.sql("UPDATE zctor.zctor_receipts SET expires = 1");
    print(&node, 8).id("same").wait().unwrap();
    wait_until_all_is_handled(&server);
    assert_eq!(printer.numbers(), [1, 4, 6, 8]);
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn competing_nodes_keep_tells_in_order_and_store_an_id_once() {
    let (server, folder) = (Server::start(), Folder::new());
    let (mut session, printer) = (
        Session::open(&server.url()),
        PrinterState::in_folder(&folder),
    );
    let nodes = [(); 3].map(|()| printing(&server.url(), &printer));
    let builder = Notebook::durable_builder().resource(Arc::new(World::default()));
    let notebooks = builder
        .build(&nodes[0].store, |_| NotebookState::default())
        .wait()
        .unwrap();
    std::thread::scope(|scope| {
        for node in &nodes {
            scope.spawn(|| (0..100).for_each(|id| print(node, id).id(id).wait().unwrap()));
        }
        for line in 0..1_000 {
            session.add(nodes[1].store.tell("a", Notebook::Append { line }));
            // The first transaction has more than a page.
            if line >= 600 {
                session.run("commit");
            }
        }
    });
    wait_until_all_is_handled(&server);
    let lines = notebooks.get("a").lines().timeout(HANG).wait().unwrap();
    assert_eq!(lines, Vec::from_iter(0..1_000));
    assert_eq!(printer.numbers(), Vec::from_iter(0..100));
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn kills_of_callers_nodes_and_the_server_lose_and_double_nothing() {
    let mut command = child_process(|| {
        let variable = |name| std::env::var(name).unwrap();
        let (file, gate) = (variable("FILE").into(), Arc::default());
        let _node = printing(&variable("URL"), &PrinterState { file, gate });
        println!("started");
        // The input ends with the test.
        std::io::stdin().lines().for_each(drop);
    });
    let (server, folder) = (Server::start(), Folder::new());
    let (mut session, printer) = (
        Session::open(&server.url()),
        PrinterState::in_folder(&folder),
    );
    command.env("URL", server.url()).env("FILE", &printer.file);
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    let mut start = || {
        let mut node = Process(command.spawn().unwrap());
        let mut output = BufReader::new(node.0.stdout.as_mut().unwrap()).lines();
        assert!(output.any(|line| line.unwrap().ends_with("started")));
        node
    };
    // The store only encodes. It is closed, so that all rows are left to the nodes that are killed.
    let caller = Node::start(server.url());
    caller.system.shutdown().wait().unwrap();
    let mut nodes = [start(), start()];
    server.sql("CREATE TABLE orders (number integer)");
    for number in 0..400 {
        let job =
            || print(&caller, number).after(Duration::from_millis(u64::from(number % 3) * 700));
        let deposit = Wallet::Deposit {
            cents: number.into(),
        };
        session.run(&format!("INSERT INTO orders VALUES ({number})"));
        session.add(caller.store.tell("till", deposit));
        match number % 2 {
            0 => session.add(job()),
            _ => session.add(job().id(number)).add(job().id(number)),
        };
        match number {
            350 => {
                server.crash();
                server.restart();
                session = Session::open(&server.url());
            }
            _ if number % 41 == 0 => session = Session::open(&server.url()),
            _ if number % 7 == 0 => _ = session.run("rollback"),
            _ => _ = session.run("commit"),
        }
        if let 80 | 161 | 240 | 321 = number {
            let node = &mut nodes[number as usize % 2];
            node.0.kill().unwrap();
            *node = start();
        }
        // The nodes are then at work when they are killed.
        std::thread::sleep(Duration::from_millis(10));
    }
    wait_until_all_is_handled(&server);
    let mut jobs = printer.attempts();
    jobs.dedup();
    let numbers = Vec::from_iter(jobs.iter().map(|(number, _)| number.to_string()));
    assert!(numbers.len() > 300);
    assert_eq!(
        numbers.join("\n"),
        server.sql("SELECT number FROM orders ORDER BY 1")
    );
    let till =
        server.sql("SELECT state::json->>'cents' FROM zctor.zctor_states WHERE key = 'till'");
    assert_eq!(till, server.sql("SELECT sum(number) FROM orders"));
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn other_role_needs_a_grant_and_its_bad_bytes_become_dead_letters() {
    let (server, folder) = (Server::start(), Folder::new());
    let printer = PrinterState::in_folder(&folder);
    add_role(&server, "web");
    let mut session = Session::open(&url_as("web", &[server.port()]));
    let node = printing(&server.url(), &printer);
    server.sql("GRANT USAGE ON SCHEMA zctor TO web");
    let (sql, bytes) = print(&node, 1).to_sql().unwrap();
    has(
        &session.answer(&line((sql, bytes.clone()))),
        &["permission denied"],
    );
    server.sql("GRANT INSERT (entry) ON zctor.zctor_intake TO web");
    session.run("rollback");
    for length in [0, bytes.len() - 1, bytes.len()] {
        session.run(&line((sql, bytes[..length].to_vec())));
    }
    session.run("commit");
    wait_until_all_is_handled(&server);
    assert_eq!(printer.numbers(), [1]);
    let letters = node.store.dead_letters(None, 9).wait().unwrap();
    assert_eq!(letters.len(), 2);
    has(&letters[0].error, &["zctor_intake", "checksum"]);
    let retried = node.store.retry_dead_letter(letters[0].id).wait();
    has(&retried.unwrap_err().to_string(), &["discard it"]);
    assert!(
        node.store
            .discard_dead_letter(letters[0].id)
            .wait()
            .unwrap()
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn missing_right_on_the_intake_is_reported_and_loses_no_job() {
    let (server, folder) = (Server::start(), Folder::new());
    let printer = PrinterState::in_folder(&folder);
    Node::start(server.url()).stop();
    add_role(&server, "service");
    server.sql(
        "GRANT USAGE ON SCHEMA zctor TO service;
        GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA zctor TO service;
        GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA zctor TO service",
    );
    let node = printing(&url_as("service", &[server.port()]), &printer);
    print(&node, 1).wait().unwrap();
    print(&node, 2).id(2).wait().unwrap();
    server.sql("REVOKE DELETE ON zctor.zctor_intake FROM service");
    server.sql(&insert(print(&node, 3)));
    wait_until("the problem is reported", || {
        // Other commits do not fail with the table.
        node.deposit("a", 1);
        let problems = format!("{:?}", zctor_health::collect(&node.system).problems);
        problems.contains("callers' transactions") && problems.contains("zctor_intake")
    });
    server.sql("GRANT DELETE ON zctor.zctor_intake TO service");
    wait_until_all_is_handled(&server);
    assert_eq!(printer.numbers(), [1, 2, 3]);
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn locked_row_delays_only_its_own_job() {
    let (server, folder) = (Server::start(), Folder::new());
    let (mut session, printer) = (
        Session::open(&server.url()),
        PrinterState::in_folder(&folder),
    );
    let caller = Node::start(server.url());
    caller.system.shutdown().wait().unwrap();
    (1..=3).for_each(|number| _ = session.add(print(&caller, number)).run("commit"));
    session.run(
        "SELECT FROM zctor.zctor_intake WHERE id = (SELECT id FROM zctor.zctor_intake ORDER BY id OFFSET 1 LIMIT 1) \
         FOR UPDATE",
    );
    let nodes = [(); 2].map(|()| printing(&server.url(), &printer));
    wait_until("the other jobs run", || printer.numbers() == [1, 3]);
    wait_until("the lock is reported", || {
        let problems = zctor_health::collect(&nodes[0].system).problems;
        format!("{problems:?}").contains("has locked a row of `zctor_intake`")
    });
    session.run("rollback");
    wait_until_all_is_handled(&server);
    assert_eq!(printer.numbers(), [1, 2, 3]);
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn job_runs_behind_more_locked_rows_than_a_list_has() {
    let (server, folder) = (Server::start(), Folder::new());
    let printer = PrinterState::in_folder(&folder);
    let (mut session, caller) = (Session::open(&server.url()), Node::start(server.url()));
    caller.system.shutdown().wait().unwrap();
    session.add(print(&caller, 1)).run("commit");
    server.sql("INSERT INTO zctor.zctor_intake (entry) SELECT entry FROM zctor.zctor_intake, generate_series(1, 20000)");
    session.add(print(&caller, 2)).run("commit");
    session.run(
        "SELECT FROM zctor.zctor_intake WHERE id IN (SELECT id FROM zctor.zctor_intake ORDER BY id LIMIT 20001) \
         FOR UPDATE",
    );
    let _node = printing(&server.url(), &printer);
    wait_until("the last job runs", || printer.numbers() == [2]);
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn committed_tell_does_not_outlast_a_purge() {
    let server = Server::start();
    let (mut session, node) = (Session::open(&server.url()), Node::start(server.url()));
    for key in ["a", "b", "c"] {
        session
            .add(node.store.tell(key, Wallet::Deposit { cents: 1 }))
            .run("commit");
        node.wallets.purge(key).wait().unwrap();
    }
    wait_until_all_is_handled(&server);
    assert_eq!(server.sql("SELECT count(*) FROM zctor.zctor_states"), "0");
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn shutdown_takes_the_last_rows_or_tries_for_a_second() {
    let server = Server::start();
    let mut session = Session::open(&server.url());
    for number in 0..5 {
        let node = Node::start(server.url());
        session.add(print(&node, number)).run("commit");
        let begun = Instant::now();
        node.stop();
        let took = begun.elapsed();
        let left = server.sql("SELECT count(*) FROM zctor.zctor_intake");
        assert!(
            left == "0" || took >= Duration::from_secs(1),
            "{left} rows after {took:?}"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn purge_waits_for_a_locked_tell_only_of_its_own_key() {
    let server = Server::start();
    let (mut session, caller) = (Session::open(&server.url()), Node::start(server.url()));
    caller.system.shutdown().wait().unwrap();
    for key in ["a", "b"] {
        session
            .add(caller.store.tell(key, Wallet::Deposit { cents: 1 }))
            .run("commit");
    }
    session.run("SELECT FROM zctor.zctor_intake ORDER BY id LIMIT 1 FOR UPDATE");
    let node = Node::start(server.url());
    node.wallets.purge("b").wait().unwrap();
    let error = node.wallets.purge("a").wait().unwrap_err();
    has(
        &error.to_string(),
        &["incomplete", "zctor_intake", "locked"],
    );
    session.run("rollback");
    node.wallets.purge("a").wait().unwrap();
    wait_until_all_is_handled(&server);
    assert_eq!(server.sql("SELECT count(*) FROM zctor.zctor_states"), "0");
}

#[test]
#[ignore = "needs PostgreSQL, and compiles sqlx"]
fn locked_receipt_or_refused_message_delays_only_its_own_key() {
    let (server, folder) = (Server::start(), Folder::new());
    let printer = PrinterState::in_folder(&folder);
    let [mut caller, mut administrator] = [(); 2].map(|()| Session::open(&server.url()));
    let node = printing(&server.url(), &printer);
    let builder = Notebook::durable_builder().resource(Arc::new(World::default()));
    let notebooks = builder
        .build(&node.store, |_| NotebookState::default())
        .wait()
        .unwrap();
    let append = |key: &str, line| {
        node.store
            .tell(key, Notebook::Append { line })
            .timeout(HANG)
    };
    let lines = |key: &str| notebooks.get(key).lines().timeout(HANG).wait().unwrap();
    append("locked", 0).id(1).wait().unwrap();
    wait_until_all_is_handled(&server);
    // This lock allows the update below, and keeps the node from deleting the receipt once it has expired.
    administrator.run("SELECT FROM zctor.zctor_receipts FOR KEY SHARE");
    server.sql(
        "UPDATE zctor.zctor_receipts SET expires = 1;
        ALTER TABLE zctor.zctor_messages ADD CONSTRAINT refusal CHECK (key NOT LIKE 'refused%')",
    );
    administrator.run("SELECT FROM zctor.zctor_receipts FOR UPDATE");

    caller.add(append("locked", 1).id(1));
    for number in 2..12 {
        for key in ["locked", "free", "refused"] {
            caller.add(append(key, number));
        }
        caller.add(print(&node, number));
    }
    (0..20).for_each(|key| _ = caller.add(append(&format!("refused-{key}"), 0)));
    // More than two pages.
    (0..1_100).for_each(|line| _ = caller.add(append("busy", line)));
    caller.run("commit");
    let later = Vec::from_iter(2..12);
    wait_until("the others are handled", || {
        printer.numbers() == later && lines("free") == later && lines("busy").len() == 1_100
    });
    assert!(lines("busy").is_sorted());
    assert_eq!(lines("locked"), [0]);
    node.wallets.purge("other").wait().unwrap();

    administrator.run("rollback");
    server.sql("ALTER TABLE zctor.zctor_messages DROP CONSTRAINT refusal");
    wait_until_all_is_handled(&server);
    assert_eq!(lines("locked"), Vec::from_iter(0..12));
    assert_eq!(lines("refused"), later);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn refusal_that_nobody_awaits_is_a_dead_letter() {
    let (server, folder) = (Server::start(), Folder::new());
    let node = printing(&server.url(), &PrinterState::in_folder(&folder));
    let transfer = || Wallet::Transfer {
        to: "b".to_owned(),
        cents: 1,
    };
    server.sql(&insert(node.store.tell("a", transfer())));
    server.sql(&insert(node.store.job::<Printer>().decline()));
    node.wallets.get("a").tell(transfer()).unwrap();
    let letters = || node.store.dead_letters(None, 9).wait().unwrap();
    wait_until("all are letters", || letters().len() == 3);
    node.deposit("a", 2);
    for letter in letters() {
        let is_job = letter.kind == "Printer";
        has(
            &letter.error,
            &[if is_job { "no paper" } else { "Overdrawn" }],
        );
        assert!(node.store.retry_dead_letter(letter.id).wait().unwrap());
    }
    wait_until_all_is_handled(&server);
    assert_eq!((node.balance("b"), letters().len()), (2, 1));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn other_message_with_a_used_id_is_an_error_or_from_a_transaction_a_dead_letter() {
    let (server, folder) = (Server::start(), Folder::new());
    let printer = PrinterState::in_folder(&folder);
    let node = printing(&server.url(), &printer);
    let job = |number, id| print(&node, number).id(id);
    let deposit = |cents| node.store.tell("k", Wallet::Deposit { cents }).id("a");
    job(1, "a").wait().unwrap();
    job(1, "a").wait().unwrap();
    assert_eq!(job(2, "a").wait().unwrap_err().kind(), ErrorKind::ReusedId);
    // A page that has only a repetition.
    server.sql(&insert(job(1, "a")));
    wait_until_all_is_handled(&server);

    let later = job(3, "a").after(Duration::from_secs(9_999));
    let jobs = [later, job(4, "b"), job(4, "b"), job(5, "b")].map(insert);
    server.sql(&(jobs.concat() + &[10, 10, 20].map(deposit).map(insert).concat()));
    wait_until_all_is_handled(&server);
    assert_eq!((printer.numbers(), node.balance("k")), (vec![1, 4], 10));
    assert_eq!(job(5, "b").wait().unwrap_err().kind(), ErrorKind::ReusedId);
    let letters = node.store.dead_letters(None, 9).wait().unwrap();
    assert_eq!(letters.len(), 3);
    for letter in letters {
        has(&letter.error, &["used for another message"]);
        assert!(node.store.retry_dead_letter(letter.id).wait().unwrap());
    }
    wait_until_all_is_handled(&server);
    assert_eq!(
        (printer.numbers(), node.balance("k")),
        (vec![1, 3, 4, 5], 30)
    );

    // Release 0.1.7 replaces an expired receipt in this way, and leaves its fingerprint.
    server.sql("UPDATE zctor.zctor_receipts SET digest = digest + 1");
    job(6, "a").wait().unwrap();
    server.sql(&insert(job(7, "b")));
    wait_until_all_is_handled(&server);
    assert_eq!(printer.numbers(), [1, 3, 4, 5]);
    assert_eq!(node.store.dead_letters(None, 9).wait().unwrap(), []);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn id_that_is_used_between_the_read_and_the_commit_of_a_page_gives_a_dead_letter() {
    let (server, folder) = (Server::start(), Folder::new());
    let printer = PrinterState::in_folder(&folder);
    let node = printing(&server.url(), &printer);
    print(&node, 1).id("a").wait().unwrap();
    server.sql("CREATE TABLE away AS TABLE zctor.zctor_receipts; DELETE FROM zctor.zctor_receipts");
    // The receipt returns in a transaction that ends when the commit of the page waits for it.
    let other_node = "DO $$ BEGIN INSERT INTO zctor.zctor_receipts TABLE away;
        WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND locktype = 'transactionid') LOOP
            ASSERT clock_timestamp() < now() + interval '100 s', 'nothing has waited for the receipt';
            PERFORM pg_sleep(0.01);
        END LOOP;
    END $$";
    let sleepers = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
    let jobs = [
        print(&node, 2).id("a"),
        print(&node, 3).id("b"),
        print(&node, 4),
    ];
    std::thread::scope(|scope| {
        scope.spawn(|| server.sql(other_node));
        wait_until("the receipt is inserted", || server.sql(sleepers) == "1");
        server.sql(&jobs.map(insert).concat());
    });
    wait_until_all_is_handled(&server);
    assert_eq!(printer.numbers(), [1, 3, 4]);
    assert_eq!(node.store.dead_letters(None, 9).wait().unwrap().len(), 1);
}
