//! Condenses what a view computes into a digest. Changing how changes users' files.

use std::collections::{BTreeMap, BTreeSet};

use zctor::extend::guard::catch;

use super::data::Data;
use super::explore::leaves::range;
use super::observed::Program;
use super::section::{Section, name_at};
use super::steady::{ROUNDS, has_instant};
use crate::backend::records::StateRow;
use crate::backend::table::layout::{FIRST_FIELD, Table};
use crate::backend::table::value::{Type, Value};
use crate::format::json::fnv;

const MAX_STATES: usize = 1_000;
/// Each integer takes these values in turn, so that a view's threshold cannot move far unnoticed.
const LADDER: [i128; 16] = [
    1, 2, 3, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 100_000, 1_000_000,
];

/// Returns the digest of the rows for the samples of `state`, or None if they have no rows, or varying ones.
pub(super) fn digest(program: &Program, table: &Table, state: &Section) -> Option<String> {
    let position = program
        .tables
        .views
        .iter()
        .position(|view| view.filling.table.name == table.name)?;
    let mut compute = (program.stored.as_ref()?.view)(position);
    let mut rows_of = |json: &String| {
        let row = StateRow {
            version: state.version.unwrap_or(1),
            json: json.as_str().into(),
        };
        // A view cannot read its key.
        let rows = catch(|| compute(&row, &Ok(Value::Null)))
            .flatten()
            .unwrap_or_default();
        Data::List(rows.iter().map(|cells| row_of(table, cells)).collect()).sorted()
    };
    let mut rows_of_samples = || Data::List(state.samples.iter().map(&mut rows_of).collect());
    let first = rows_of_samples();
    if has_instant(&first) || (1..ROUNDS).any(|_| rows_of_samples() != first) {
        return None;
    }
    let all = Vec::from_iter(variations(state).iter().map(rows_of));
    let has_rows = all.iter().any(|rows| !rows.items().is_empty());
    has_rows.then(|| format!("{:016x}", fnv(Data::List(all).to_string().bytes())))
}

fn row_of(table: &Table, cells: &[Value]) -> Data {
    let fields = table
        .columns
        .iter()
        .zip(cells)
        .skip(FIRST_FIELD)
        .map(|(column, cell)| {
            let value = match cell {
                Value::Text(json) if column.of == Type::Jsonb => Data::parse(json),
                cell => Data::parse(&serde_json::to_string(cell).unwrap_or_default()),
            };
            (Data::text(&column.name), value.unwrap_or(Data::Null))
        });
    Data::Map(fields.collect())
}

/// Returns the samples, and copies of them with one field changed.
fn variations(section: &Section) -> Vec<String> {
    // A field gets only numbers within its range in `section`. A larger number would be refused now and accepted
    // once the field is widened, which would change the digest of an unchanged view.
    let mut limits = BTreeMap::new();
    for (path, part) in &section.shape {
        if let Some((name, (_, most))) = name_at(path).zip(range(&part.kind)) {
            let limit = limits.entry(name).or_insert(most);
            *limit = most.min(*limit);
        }
    }
    let states = Vec::from_iter(
        section
            .samples
            .iter()
            .flat_map(|sample| Data::parse(sample)),
    );
    let mut changed = BTreeSet::new();
    for state in &states {
        for (name, value) in states.iter().flat_map(Data::entries) {
            changed.insert(state.with(name, value).to_string());
        }
        for (name, limit) in &limits {
            let numbers = LADDER.into_iter().filter(|number| number <= limit);
            changed.extend(
                numbers.map(|number| with_integer(state, &Data::text(name), number).to_string()),
            );
        }
    }
    let step = 1 + changed.len() / MAX_STATES;
    section
        .samples
        .iter()
        .cloned()
        .chain(changed.into_iter().step_by(step))
        .collect()
}

fn with_integer(state: &Data, name: &Data, number: i128) -> Data {
    let mut changed = state.clone();
    changed.edit(&mut |value| {
        if matches!(value.get(name), Some(Data::Integer(_))) {
            *value = value.with(name, &Data::Integer(number));
        }
    });
    changed
}
