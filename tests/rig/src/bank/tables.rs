//! Reads the tables of a store, past its nodes.

use std::collections::BTreeMap;

use crate::postgres::Server;

/// The cents of each account.
pub type Balances = BTreeMap<String, u64>;

/// The tables of a store, in PostgreSQL or in SQLite.
pub trait Tables {
    /// Returns the rows of a query that has one column of text, and names its tables without a schema.
    fn rows(&self, query: &str) -> Vec<String>;

    fn balances(&self) -> Balances {
        let rows = self.rows("SELECT key || ' ' || state FROM zctor_states");
        let parse = |row: &str| {
            let (account, cents) = row.strip_suffix('}')?.rsplit_once(r#" {"cents":"#)?;
            Some((account.to_owned(), cents.parse().ok()?))
        };
        let balance = |row: &String| parse(row).unwrap_or_else(|| panic!("no wallet: {row}"));
        rows.iter().map(balance).collect()
    }
}

/// The store in the schema `zctor`.
impl Tables for Server {
    fn rows(&self, query: &str) -> Vec<String> {
        let output = self.sql(&format!("SET search_path = zctor; {query}"));
        output.lines().map(str::to_owned).collect()
    }
}
