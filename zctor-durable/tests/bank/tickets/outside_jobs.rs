//! Today's `store.job` feeds the workers of the last release, as in a rollout or a rollback.

use std::time::Duration;

use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_rig::{Server, patience, wait_until};

use super::{SEATS, Shop, last_release};

#[actor(durable, worker)]
pub enum Mail {
    Send { to: String, subject: String },
}

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn last_release_runs_jobs_from_outside_of_handlers() {
    let released = last_release();
    let server = Server::start();
    let system = System::builder()
        .shutdown_limit(patience())
        .build()
        .unwrap();
    // This node comes first, because a later one has only 5 s to reach the running nodes.
    let store = Store::builder(server.url())
        .on_private_network()
        .open(&system)
        .wait()
        .unwrap();
    let shop = Shop::start(released, SEATS, server, &[]);
    let mail = |to: &str| {
        store
            .job::<Mail>()
            .send(to.to_owned(), String::new())
            .timeout(patience())
    };
    let has_mail = |shop: &Shop, to: &str| shop.logs().contains(&format!("mail to {to:?}"));

    mail("plain").wait().unwrap();
    mail("first").id(1).wait().unwrap();
    mail("first").id(1).wait().unwrap();
    let reused = mail("repeated").id(1).wait().unwrap_err();
    assert_eq!(reused.kind(), zctor_durable::ErrorKind::ReusedId);
    mail("delayed")
        .after(Duration::from_secs(1))
        .wait()
        .unwrap();
    let (sql, bytes) = mail("inserted").to_sql().unwrap();
    let hex = String::from_iter(bytes.iter().map(|byte| format!("{byte:02x}")));
    shop.server.sql(&sql.replace("$1", &format!("'\\x{hex}'")));
    for to in ["plain", "first", "delayed", "inserted"] {
        wait_until(&format!("`{to}` has its mail"), || has_mail(&shop, to));
    }
    system.shutdown().wait().unwrap();
    shop.audit();
    assert!(!has_mail(&shop, "repeated"));
}
