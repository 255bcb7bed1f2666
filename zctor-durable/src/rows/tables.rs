//! [`Tables`]: the tables of one enum.

use std::sync::Arc;

use zctor::extend::guard::catch;

use super::convert::row::Row;
use super::declared::Declarations;
use super::filling::Filling;
use super::view::View;
use crate::backend::Backend;
use crate::backend::table::layout::{Host, KEY, KeyColumn, Table};
use crate::backend::table::value::Type;
use crate::base::error::StoreError;

#[derive(Default)]
pub(crate) struct Tables {
    appended: Vec<Arc<Table>>,
    pub(crate) views: Vec<View>,
    /// The row type of each table.
    #[cfg(feature = "test")]
    pub(crate) types: Vec<(&'static str, super::convert::fields::DescribeRow)>,
}

impl Tables {
    pub(crate) fn declared_by(
        name: &str,
        declare: fn() -> Declarations,
    ) -> Result<Tables, StoreError> {
        let tables = catch(|| Tables::new(declare())).flatten();
        tables.map_err(|error| {
            StoreError::configuration(format_args!("the tables of `{name}` are invalid: {error}"))
        })
    }

    fn new(declared: Declarations) -> Result<Tables, String> {
        let mut tables = Tables::default();
        for table in declared.appended {
            tables.appended.push(Arc::new(table?));
        }
        for (table, query, take_rows) in declared.views {
            let filling = Filling::new(table?);
            let query = query.map_err(|error| error.to_string())?;
            tables.views.push(View::new(filling, query, take_rows));
        }
        #[cfg(feature = "test")]
        tables.types.extend(declared.types);
        let is_repeated =
            |name: &&String| tables.all().filter(|table| table.name == **name).count() > 1;
        if let Some(name) = tables.all().map(|table| &table.name).find(is_repeated) {
            return Err(format!(
                "two types of rows have the table `{name}`; give the newer type another name in `#[row(table = …)]`, because the existing rows stay in this table"
            ));
        }
        Ok(tables)
    }

    /// Returns the tables for a process that runs their enum.
    pub(crate) async fn hosted(
        mut self,
        backend: &dyn Backend,
        state_version: u32,
    ) -> Result<Tables, StoreError> {
        for table in &mut self.appended {
            *table = Arc::new(hosted(table, backend, state_version).await?);
        }
        for view in &mut self.views {
            view.filling = Filling::new(hosted(&view.filling.table, backend, state_version).await?);
        }
        Ok(self)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Arc<Table>> {
        self.appended
            .iter()
            .chain(self.views.iter().map(|view| &view.filling.table))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all().next().is_none()
    }

    /// Returns None if the rows of `R` are appended.
    pub(super) fn filling<R: Row>(&self) -> Option<Arc<Filling>> {
        let mut fillings = self.views.iter().map(|view| &view.filling);
        fillings.find(|view| view.table.name == R::TABLE).cloned()
    }

    pub(crate) fn get<R: Row>(&self) -> Arc<Table> {
        let table = self.all().find(|table| table.name == R::TABLE);
        Arc::clone(table.expect("the compiler has checked that the enum declares it"))
    }
}

async fn hosted(
    declared: &Table,
    backend: &dyn Backend,
    state_version: u32,
) -> Result<Table, StoreError> {
    let mut table = declared.clone();
    let mut widening = None;
    if table.columns[KEY].of == Type::Bigint {
        match backend.key_column(table.name.clone()).await? {
            KeyColumn::Missing if !table.has_u64_key => {}
            KeyColumn::Missing | KeyColumn::Wide => table.columns[KEY].of = Type::Numeric,
            KeyColumn::Narrow(advice) => widening = Some(advice),
        }
    }
    table.host = Some(Host {
        state_version,
        widening,
    });
    Ok(table)
}
