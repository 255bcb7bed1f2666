//! Starts that would miss their states, in memory and on SQLite.

mod cases;

use zctor_durable::Store;
use zctor_durable::sim::Database;

use self::cases::Open;
use crate::rig::Folder;

fn on_both(case: fn(Open<'_>)) {
    let database = Database::new();
    case(&|system| database.open(system));
    let folder = Folder::new();
    case(&|system| Store::open(system, folder.0.join("db")).wait().unwrap());
}

cases::each_case!(on_both);

#[test]
fn twins_without_records_start() {
    let folder = Folder::new();
    let path = folder.0.join("db");
    let forget = || {
        let file = rusqlite::Connection::open(&path).unwrap();
        // This also pins the stored format of the records.
        let delete = r#"DELETE FROM zctor_receipts
            WHERE key = '"enum' AND id = 'variants' AND digest = 5990665232678022462"#;
        assert_eq!(file.execute(delete, []), Ok(2));
    };
    let open = |system: &_| Store::open(system, &path).wait().unwrap();
    cases::twins_without_records_start(&open, &forget);
}
