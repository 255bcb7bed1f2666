//! Checks the rights without which a node can run no key. A node that only calls others does not need them.

use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::Fault;
use super::statement::Statement;

/// Returns the `GRANT`s that the role lacks, if there are any. `schema` is not quoted.
pub(super) async fn missing_grants(
    connection: &Connection,
    schema: &str,
) -> Result<Option<String>, Fault> {
    let mut select = Statement::new(
        "SELECT string_agg(format('GRANT %s ON %I.%I TO %I', p, n.nspname, c.relname, current_user), '; ')
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, unnest(ARRAY['SELECT', 'INSERT', 'UPDATE']) p
        WHERE n.nspname = $1 AND c.relname IN ('zctor_states', 'zctor_shards')
            AND NOT has_any_column_privilege(c.oid, p)",
    );
    let row = connection.query_one(select.bind(schema)).await?;
    Ok(row.try_get::<_, Option<&str>>(0)?.map(plain))
}
