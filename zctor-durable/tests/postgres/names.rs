//! Mistakes in a location, which must not create an empty store.

use std::{env, fs};

use zctor_durable::Store;
use zctor_durable::postgres::{copy, schema_sql};

use crate::postgres::{Folder, Server};
use crate::rig::{Node, connects, has, is_refused, system};
use crate::support::{child_process, within};

const STORES: &str = "SELECT string_agg(schemaname, '|' ORDER BY schemaname) FROM pg_tables
    WHERE tablename = 'zctor_store'";

#[test]
#[ignore = "needs PostgreSQL"]
#[rustfmt::skip] // One row for each case reads as a table.
fn mistake_in_a_url_creates_no_store() {
    within(20, || {
        let server = Server::start();
        let url = server.url();
        connects(&format!("{url}?schema=shop"));
        for (end, cause) in [
            ("?schema=app # production", "a comment"),
            ("?schema=app\t# production", "control character"),
            ("?schema=app#main", "a comment"),
            ("?schema=app;", "a separator"),
            ("?schema=app,", "a separator"),
            ("?schema=app\"", "a quote"),
            ("?schema='app'", "a quote"),
            ("?schema=app\\&sslmode=disable", "a separator"),
            ("?schema=app/", "a separator"),
            ("?schema=app%20", "copied along"),
            ("?schema=app\u{200b}", "invisible"),
            ("?schema=${SCHEMA}", "not replaced"),
            ("?schema=$%7BSCHEMA%7D", "not replaced"),
            ("?schema=app_$(STAGE)", "not replaced"),
            ("?schema=app_$STAGE", "not replaced"),
            ("?schema=%STAGE%", "not replaced"),
            ("?schema={{ schema }}", "not replaced"),
            ("?schema=<schema>", "not replaced"),
            ("?schema=undefined", "not replaced"),
            ("?schema=shop_", "write `schema=shop`"),
            ("?schema=Shop", "write `schema=shop`"),
            ("?schema=shop&schema=public", "two values for `schema`"),
            ("?pgbouncer=true%26schema%3Dshop", "plain `&`"),
            ("?sslmode=disable # production", "its value has a comment"),
            ("?connect_timeout=5;", "a separator"),
            (" # production", "for a comment"),
            ("${STAGE}", "not replaced"),
            ("?dbname=", "database is empty"),
            ("2?dbname=postgres", "two databases"),
        ] {
            is_refused(&format!("{url}{end}"), &[cause]);
        }
        is_refused(url.strip_suffix("postgres").unwrap(), &["database is empty"]);
        connects(&format!("{url}?sslmode=disable&amp;schema=shop"));
        connects(&format!("DATABASE_URL=\"{url}?schema=shop\" # production\r\n"));
        assert_eq!(server.sql(STORES), "shop");
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn store_that_exists_under_a_mistaken_name_opens_and_is_not_hidden() {
    within(20, || {
        let server = Server::start();
        let url = server.url();
        for schema in ["app # production", "shop", "Shop", "zctor"] {
            server.sql(&schema_sql(schema).unwrap());
        }
        let stores = server.sql(STORES);
        for query in [
            "schema=app # production",
            "schema=shop&schema=Shop",
            "dbname=",
        ] {
            connects(&format!("{url}?{query}"));
        }
        let remedy = "schema=app%20%23%20production";
        is_refused(&format!("{url}?schema=app"), &[remedy]);
        connects(&format!("{url}?{remedy}"));
        assert_eq!(server.sql(STORES), stores);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn copy_refuses_a_mistaken_schema() {
    within(10, || {
        let (server, folder) = (Server::start(), Folder::new());
        let file = folder.path().join("wallets.db");
        Node::start(&file).stop();
        let copied = copy(&system(), &file, format!("{}?schema=app;", server.url()));
        has(&copied.wait().unwrap_err().to_string(), &["a separator"]);
        assert_eq!(server.sql(STORES), "");
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn new_store_beside_others_is_logged() {
    within(20, || {
        let mut child = child_process(|| {
            let system = zctor::System::new().unwrap();
            Store::open(&system, env::var("URL").unwrap())
                .wait()
                .unwrap();
            system.shutdown().wait().unwrap();
        });
        let server = Server::start();
        let mut log = |query: &str| {
            let output = child.env("URL", server.url() + query).output().unwrap();
            assert!(output.status.success());
            String::from_utf8(output.stderr).unwrap()
        };
        assert!(!log("?schema=shop").contains("other schemas"));
        has(&log("?schema=tenant-1"), &["other schemas: `shop`;"]);
        has(&log(""), &["other schemas: `shop`, `tenant-1`;"]);
        assert!(!log("").contains("other schemas"));
    });
}

#[test]
#[rustfmt::skip] // One row for each case reads as a table.
fn mistake_in_a_path_creates_no_file() {
    within(20, || {
        let mut child = child_process(|| {
            Node::start("shop.db").stop();
            let files = || fs::read_dir(".").unwrap().count();
            let before = files();
            for (typed, cause) in [
                ("a.db # secret", "a comment"),
                ("\"a.db\" # production", "a comment"),
                ("sqlite://a.db#main", "a comment"),
                ("sqlite:a.db;", "a separator"),
                ("./a.db,", "a separator"),
                ("a.db\"", "a quote"),
                ("“a.db”", "a quote"),
                ("a.db?mode=rwc", "copied along"),
                ("a.db;Cache=Shared", "copied along"),
                ("a.db\nOTHER=secret", "line break"),
                ("${STAGE}.db", "not replaced"),
                ("${{Postgres.DATABASE_URL}}", "not replaced"),
                ("${db.DATABASE_URL}", "not replaced"),
                ("%DATABASE_URL%", "not replaced"),
                ("<your database>", "not replaced"),
                ("DATABASE_URL=a.db", "a setting"),
                ("export STORE=sqlite:a.db", "a setting"),
                ("Data Source=a.db", "a setting"),
                ("Shop.db", "\"shop.db\" has nearly the same name"),
                ("psql -h db.test -p 5432 -d shop -U ada", "a command"),
                ("gcloud sql connect shop --user=ada", "a command"),
                ("fly postgres connect -a shop", "a command"),
                ("shop.abc.eu-west-1.rds.amazonaws.com", "a host"),
                ("db:5432", "a host"),
                ("project:europe-west1:shop", "a host"),
                ("jdbc:sqlite:a.db", "a host"),
                ("cG9zdGdyZXM6Ly9kYi9zaG9w", "`postgres://` URL"),
                (r#"{"username":"ada","password":"secret/x"}"#, "`postgres://` URL"),
            ] {
                is_refused(typed, &[cause]);
            }
            assert_eq!(files(), before);
            for name in ["actors", "room #3.db", "a,1.db", "a,2.db", "user=42", "ada's.db", "{0a-1f}.db", "100%.db"] {
                Node::start(name).stop();
            }
            fs::write("old.db # production", "").unwrap();
            Node::start("old.db # production").stop();
            is_refused("old.db", &["old.db # production", "nearly the same name"]);
        });
        let folder = Folder::new();
        crate::rig::succeeds(child.current_dir(folder.path()));
    });
}
