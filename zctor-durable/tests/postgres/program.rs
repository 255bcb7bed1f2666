//! The arguments of the program `zctor-durable`, and its command `schema`.

use crate::postgres::Server;
use crate::rig::{Node, fails, has, is_refused, program, succeeds};
use crate::support::within;

#[test]
fn wrong_arguments_are_explained_and_not_repeated() {
    within(5, || {
        const URL: &str = "postgres://ada:secret@db.invalid/shop";
        has(
            &succeeds(&mut program(&["copy", "--help"])),
            &["copy FILE [URL]"],
        );
        fails(&mut program(&[]), 2, &["Usage:"]);
        fails(&mut program(&[URL]), 2, &["`schema` or `copy`"]);
        fails(&mut program(&["copy", "a.db"]), 2, &["DATABASE_URL"]);
        fails(
            &mut program(&["copy", "a.db", &format!("--url={URL}")]),
            2,
            &["unknown option"],
        );
        fails(
            &mut program(&["copy", URL, "a.db"]),
            1,
            &["SQLite file first"],
        );
        fails(&mut program(&["schema", URL]), 1, &["cannot be a URL"]);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_without_ddl_rights_works_after_the_printed_sql() {
    within(5, || {
        let server = Server::start();
        server.sql("CREATE ROLE service LOGIN PASSWORD 'secret'");
        let access = "host all all 127.0.0.1/32 password";
        server.folder().write("data/pg_hba.conf", access);
        server.restart();
        let port = server.port();
        let url = format!("postgres://service:secret@127.0.0.1:{port}/postgres?schema=shop");
        is_refused(&url, &["permission denied", "`zctor-durable schema`"]);

        let sql = succeeds(&mut program(&["schema", "shop"]));
        let comments = sql.lines().filter_map(|line| line.strip_prefix("--"));
        let grants = comments.filter(|line| line.trim_start().starts_with("GRANT "));
        server.sql(&format!("{sql}{sql}{}", grants.collect::<String>()));
        let node = Node::start(&url);
        assert_eq!(node.deposit("alice", 1), 1);
        node.stop();
        assert_eq!(server.sql("SELECT key FROM shop.zctor_states"), "alice");
    });
}
