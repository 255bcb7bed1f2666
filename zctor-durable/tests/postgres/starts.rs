//! Starts that would miss their states.

#[path = "../durable/upgrades/starts/cases.rs"]
mod cases;

use zctor_durable::Store;

use self::cases::Open;
use crate::postgres::Server;

fn on_server(case: fn(Open<'_>)) {
    let server = Server::start();
    case(&|system| Store::open(system, server.url()).wait().unwrap());
}

cases::each_case!(on_server, ignore = "needs PostgreSQL");

#[test]
#[ignore = "needs PostgreSQL"]
fn twins_without_records_start() {
    let server = Server::start();
    let open = |system: &_| Store::open(system, server.url()).wait().unwrap();
    let forget = || drop(server.sql("DELETE FROM zctor.zctor_receipts"));
    cases::twins_without_records_start(&open, &forget);
}
