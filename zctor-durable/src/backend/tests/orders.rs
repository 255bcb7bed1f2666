//! A small view of the kind `K`, for the tests of marks, locks and plans.

use std::sync::Arc;

use super::rig::Node;
use crate::backend::Backend;
use crate::backend::records::Write;
use crate::backend::table::layout::{Column, FIRST_FIELD, KEY, SEQ, Table};
use crate::backend::table::value::{Type, Value};
use crate::backend::table::writes::{MarkChange, TableWrite, ViewRows};

/// Returns the view `orders`. Each field is an optional number, and has an index.
pub(super) fn orders(fields: &[&str]) -> Arc<Table> {
    let names = ["key", "seq"].iter().chain(fields).enumerate();
    let columns = Vec::from_iter(names.map(|(at, name)| Column {
        name: (*name).to_owned(),
        of: Type::Bigint,
        is_nullable: at >= FIRST_FIELD,
    }));
    Arc::new(Table {
        name: "orders".to_owned(),
        kind: "K".to_owned(),
        has_u64_key: false,
        host: None,
        view: Some(1),
        indexes: Vec::from_iter((FIRST_FIELD..columns.len()).map(|at| vec![at, KEY, SEQ])),
        columns,
    })
}

/// Replaces the rows of a key by one row.
pub(super) fn order(view: &Arc<Table>, key: i64, fields: &[i64]) -> Write {
    let cells = [&[key, 0], fields].concat().into_iter().map(Value::Integer);
    let rows = ViewRows {
        key: Value::Integer(key),
        rows: vec![cells.collect()],
        may_shrink: true,
    };
    Write::Table(Arc::clone(view), TableWrite::View(rows))
}

/// Returns the first and the last write of a filling.
pub(super) fn filling(view: &Arc<Table>, shards: &[u8]) -> [Write; 2] {
    [MarkChange::Begin, MarkChange::Finish]
        .map(|step| Write::Marks(Arc::clone(view), step(shards.to_vec())))
}

impl<B: Backend + ?Sized> Node<'_, B> {
    pub(super) fn start(&self, view: &Arc<Table>) {
        self.wait(
            self.backend
                .prepare_table(Arc::clone(view), self.session.node),
        );
    }

    pub(super) fn filled(&self, view: &Arc<Table>) -> Vec<u8> {
        self.wait(self.backend.filled_shards(Arc::clone(view)))
            .iter()
            .collect()
    }
}
