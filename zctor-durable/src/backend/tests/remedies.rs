//! Carries out the advice for a changed table, with the SQL of its text.

use std::sync::Arc;

use super::rig::{Join, Node};
use super::tables::column;
use crate::backend::records::Write;
use crate::backend::table::layout::{Cells, KEY, SEQ, Table};
use crate::backend::table::rename::{Rename, hides_values};
use crate::backend::table::selection::Segment;
use crate::backend::table::value::{Float, Type, Value};
use crate::backend::table::writes::TableWrite;

suite! { on_memory_and_sqlite, on_postgres:
    dropped_constraint_keeps_rows_and_rollback,
    widened_or_renamed_column_keeps_rows_without_rollback,
    other_type_gets_no_sql_and_only_a_view_gets_another_table,
    renamed_field_of_a_view_is_told_its_former_name,
    renamed_optional_column_is_suspected_until_copied,
    removal_and_later_addition_leave_no_suspicion,
    addition_and_later_removal_leave_no_suspicion,
}

const CENTS: usize = 2;
const RATE: usize = 3;
const NOTE: usize = 4;

fn entries(change: impl FnOnce(&mut Table)) -> Arc<Table> {
    let mut table = Table {
        name: "entries".to_owned(),
        kind: "Wallet".to_owned(),
        has_u64_key: false,
        host: None,
        view: None,
        columns: vec![
            column("key", Type::Integer, false),
            column("seq", Type::Bigint, false),
            column("cents", Type::Smallint, false),
            column("rate", Type::Real, false),
            column("note", Type::Text, true),
            column("remark", Type::Text, true),
        ],
        indexes: vec![vec![CENTS, KEY, SEQ]],
    };
    change(&mut table);
    Arc::new(table)
}

fn entry(seq: i64) -> Cells {
    let rest = [
        Value::Float(Float(0.5)),
        Value::Text("rent".to_owned()),
        Value::Null,
    ];
    [1, seq, 100]
        .map(Value::Integer)
        .into_iter()
        .chain(rest)
        .collect()
}

fn with_history(join: Join<'_>) -> (Node<'_>, Arc<Table>) {
    let node = join();
    let old = entries(|_| {});
    node.start(&old);
    node.append(&old, entry(0));
    (node, old)
}

impl Node<'_> {
    fn append(&self, table: &Arc<Table>, row: Cells) {
        self.write(&[Write::Table(Arc::clone(table), TableWrite::Append(row))]);
    }

    fn all(&self, table: &Arc<Table>) -> Vec<Cells> {
        self.select(table, None, Segment::default())
    }

    fn renames(&self, table: &Arc<Table>) -> Vec<Rename> {
        self.wait(
            self.backend
                .prepare_table(Arc::clone(table), self.session.node),
        )
    }

    /// Starts with a table, and waits for the index that PostgreSQL builds in the background.
    #[cfg_attr(not(all(unix, feature = "postgres")), expect(unused_variables))]
    fn start_with_index(&self, table: &Arc<Table>, advice: &str) {
        self.start(table);
        #[cfg(all(unix, feature = "postgres"))]
        if self.sim.is_none() {
            use super::postgres::rig::{SERVER, eventually};
            let (_, altered) = advice.split_once("ALTER TABLE ").unwrap();
            let (schema, _) = altered.split_once('.').unwrap();
            let index = table.index_name(&table.indexes[0]);
            let is_valid = format!(
                "SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass('{schema}.{index}')"
            );
            eventually(|| SERVER.sql(&is_valid).trim() == "t");
        }
    }

    /// Returns false for the database in memory, which has no SQL.
    fn follow(&self, advice: &str) -> bool {
        assert!(
            advice.contains("rollback") && !advice.contains("row(table"),
            "{advice}"
        );
        let sql = || {
            advice
                .split('`')
                .find(|part| part.ends_with(';'))
                .expect(advice)
        };
        #[cfg(all(unix, feature = "postgres"))]
        if self.sim.is_none() {
            super::postgres::rig::SERVER.sql(sql());
            return true;
        }
        if let Some(path) = self.backend.name().strip_prefix("SQLite ") {
            let file = rusqlite::Connection::open(path).unwrap();
            for statement in sql().split_terminator(';') {
                file.prepare(statement).unwrap().raw_query().next().unwrap();
            }
            return true;
        }
        assert!(advice.contains("on a real database"), "{advice}");
        false
    }
}

fn dropped_constraint_keeps_rows_and_rollback(join: Join) {
    let (node, old) = with_history(join);
    let optional = entries(|table| table.columns[CENTS].is_nullable = true);
    let removed = entries(|table| table.columns.truncate(RATE));
    for new in [&optional, &removed] {
        let error = node.prepare(new).unwrap_err();
        if !node.follow(&error) {
            return;
        }
        node.start_with_index(new, &error);
        node.start_with_index(&old, &error);
        assert_eq!(node.select(&old, Some(0), Segment::default()), [entry(0)]);
    }
    node.append(&removed, entry(1)[..RATE].into());
    let mut row = entry(2).to_vec();
    row[CENTS] = Value::Null;
    node.append(&optional, row.into());
}

fn widened_or_renamed_column_keeps_rows_without_rollback(join: Join) {
    let (node, mut old) = with_history(join);
    let changes: [fn(&mut Table); 5] = [
        |table| table.columns[CENTS].of = Type::Integer,
        |table| table.columns[CENTS].of = Type::Bigint,
        |table| table.columns[KEY].of = Type::Bigint,
        |table| table.columns[RATE].of = Type::Double,
        |table| table.columns[RATE].name = "order".to_owned(),
    ];
    for (seq, change) in (1..).zip(changes) {
        let mut new = Arc::clone(&old);
        change(Arc::make_mut(&mut new));
        let error = node.prepare(&new).unwrap_err();
        assert!(error.contains("no rollback"), "{error}");
        if !node.follow(&error) {
            return;
        }
        node.start_with_index(&new, &error);
        node.append(&new, entry(seq));
        assert_eq!(node.all(&new), Vec::from_iter((0..=seq).map(entry)));
        node.prepare(&old).unwrap_err();
        old = new;
    }
}

fn other_type_gets_no_sql_and_only_a_view_gets_another_table(join: Join) {
    let (node, old) = with_history(join);
    for at in [KEY, RATE] {
        let error = node
            .prepare(&entries(|table| table.columns[at].of = Type::Smallint))
            .unwrap_err();
        assert!(
            !error.contains("run ") && !error.contains("row(table"),
            "{error}"
        );
    }
    let beside = entries(|table| table.columns.push(column("percent", Type::Smallint, true)));
    assert!(node.renames(&beside).is_empty() && node.renames(&old).is_empty());
    assert_eq!(node.all(&old), [entry(0)]);

    let view = |name: &str, of| {
        entries(|table| {
            table.name = name.to_owned();
            table.view = Some(1);
            table.columns[RATE].of = of;
        })
    };
    node.start(&view("first", Type::Real));
    let error = node.prepare(&view("first", Type::Text)).unwrap_err();
    assert!(
        error.contains("row(table") && !error.contains("drop"),
        "{error}"
    );
    node.start(&view("second", Type::Text));
    node.start(&view("first", Type::Real));
}

fn renamed_field_of_a_view_is_told_its_former_name(join: Join) {
    let view = |field: &str| {
        entries(|table| {
            table.view = Some(1);
            table.columns[RATE].name = field.to_owned();
        })
    };
    let node = join();
    node.start(&view("rate"));
    let error = node.prepare(&view("ratio")).unwrap_err();
    assert!(error.contains("If it was `rate`, keep that"), "{error}");
    node.start(&view("rate"));
}

fn renamed_optional_column_is_suspected_until_copied(join: Join) {
    let (node, old) = with_history(join);
    let new = entries(|table| table.columns[NOTE].name = "purpose".to_owned());
    let [rename] = node.renames(&new).try_into().unwrap();
    let hides = |rename: &Rename, table| hides_values(&node.all(&Arc::new(rename.sampled(table))));
    node.append(&new, entry(1));
    assert!(hides(&rename, &new));
    assert!(node.renames(&old).is_empty());
    let is_postgres = node.sim.is_none();
    assert_eq!(node.renames(&new).len(), usize::from(is_postgres));
    if !node.follow(&rename.remedy) {
        return;
    }
    assert!(!hides(&rename, &new));
    assert_eq!(node.all(&new), [entry(0), entry(1)]);
    assert_eq!(node.all(&old)[0], entry(0));

    let mut later = Arc::clone(&new);
    Arc::make_mut(&mut later)
        .columns
        .push(column("more", Type::Text, true));
    assert!(
        !node
            .renames(&later)
            .iter()
            .any(|rename| hides(rename, &later))
    );
}

fn removal_and_later_addition_leave_no_suspicion(join: Join) {
    let (node, old) = with_history(join);
    let removed = entries(|table| drop(table.columns.remove(NOTE)));
    assert!(node.renames(&removed).is_empty());
    let added = entries(|table| table.columns[NOTE].name = "city".to_owned());
    node.start(&added);
    for table in [&added, &removed, &old] {
        assert!(node.renames(table).is_empty());
    }
}

fn addition_and_later_removal_leave_no_suspicion(join: Join) {
    let (node, old) = with_history(join);
    let added = entries(|table| table.columns.push(column("city", Type::Text, true)));
    let removed = entries(|table| table.columns[NOTE + 1].name = "city".to_owned());
    for table in [&added, &removed, &old] {
        assert!(node.renames(table).is_empty());
    }
}

#[cfg(all(unix, feature = "postgres"))]
#[test]
#[ignore = "needs PostgreSQL"]
fn migration_of_renamed_enum_names_its_tag() {
    use super::postgres::rig::{SERVER, join, new_store};
    use crate::backend::postgres::tables::ddl::{Indexed, sql};

    let (schema, url) = new_store();
    join(&url, 1).start(&entries(|_| {}));
    let renamed = entries(|table| table.kind = "Account".to_owned());
    let migration = sql(&schema, [&*renamed], Indexed::All);
    SERVER.sql(&format!(
        "DO $test$ BEGIN EXECUTE $sql${migration}$sql$;
        EXCEPTION WHEN raise_exception THEN CREATE TABLE {schema}.refusal AS SELECT SQLERRM; END $test$"
    ));
    let error = SERVER.sql(&format!("TABLE {schema}.refusal"));
    assert!(error.contains(r#"#[tag("Wallet")]"#), "{error}");
}
