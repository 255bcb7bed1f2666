//! [`Prepared`]: the statements that one session has prepared, and the rule for preparing another.

use std::collections::HashMap;

use tokio_postgres::Statement;
use tokio_postgres::types::Type;

/// Preparing takes a round trip, so a statement must have run so often before.
const USES: u32 = 8;

/// The text of a commit depends on which of its arrays are empty, so there are many. Each costs the server memory.
const MAX_PREPARED: usize = 128;
const MAX_COUNTED: usize = 512;

#[derive(Default)]
pub(super) struct Prepared {
    statements: HashMap<String, Statement>,
    uses: HashMap<String, u32>,
}

impl Prepared {
    pub(super) fn get<'a>(
        &self,
        sql: &str,
        types: impl Iterator<Item = &'a Type>,
    ) -> Option<Statement> {
        let statement = self.statements.get(sql)?;
        statement
            .params()
            .iter()
            .eq(types)
            .then(|| statement.clone())
    }

    /// Counts a run without preparation. Returns true if the statement should be prepared now.
    pub(super) fn count(&mut self, sql: &str) -> bool {
        if self.statements.len() >= MAX_PREPARED {
            return false;
        } else if self.uses.len() >= MAX_COUNTED {
            self.uses.clear();
        }
        let uses = self.uses.entry(sql.to_owned()).or_default();
        *uses = uses.saturating_add(1);
        *uses == USES
    }

    pub(super) fn add(&mut self, sql: String, statement: Statement) {
        self.statements.insert(sql, statement);
    }
}
