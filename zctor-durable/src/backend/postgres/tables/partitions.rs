//! SQL about a table that an operator may have partitioned. Each `table` is an expression for its OID.
//!
//! It reads the catalogues directly, because `pg_partition_tree` and `pg_get_indexdef` wait for locks.

use crate::backend::postgres::schema::literal;

/// Returns the array of the table and its partitions at all levels.
pub(in crate::backend::postgres) fn tree(table: &str) -> String {
    format!(
        "ARRAY(
    WITH RECURSIVE tree(part) AS (
        SELECT ({table})::oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = part
    ) SELECT part FROM tree
)"
    )
}

pub(in crate::backend::postgres) fn is_partitioned(table: &str) -> String {
    format!("EXISTS (SELECT FROM pg_partitioned_table WHERE partrelid = {table})")
}

/// Returns the array of the table's valid, plain indexes, each written like `Index::keys`. The indexes of a
/// partitioned table are recognized by this, because `CREATE TABLE … LIKE` gives them new names.
pub(super) fn index_keys(table: &str) -> String {
    keys_of(table, false, 0)
}

/// Lists only the indexes with so many expressions among their keys, and leaves the expressions out.
fn keys_of(table: &str, is_partial: bool, expressions: u8) -> String {
    let predicate = if is_partial { "NOT NULL" } else { "NULL" };
    format!(
        r#"ARRAY(
    SELECT '(' || string_agg(
        format('"%s"%s', a.attname, CASE i.indoption[place] WHEN 2 THEN ' NULLS FIRST' END), ', ' ORDER BY place
    ) || ')'
    FROM pg_index i CROSS JOIN generate_series(0, i.indnatts - 1) place
    JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[place] AND a.attcollation = i.indcollation[place]
    JOIN pg_opclass o ON o.oid = i.indclass[place] AND o.opcdefault
    JOIN pg_am m ON m.oid = o.opcmethod AND m.amname = 'btree'
    WHERE i.indrelid = {table} AND i.indisvalid AND NOT i.indisunique AND i.indpred IS {predicate} AND i.indoption[place] IN (0, 2)
    GROUP BY i.indexrelid, i.indnatts HAVING count(*) + {expressions} = i.indnatts
)"#
    )
}

/// It compares neither the condition of a partial index nor an expression, because `pg_get_expr` waits for locks.
/// Only a partial index may have an expression, in parentheses between two columns.
pub(in crate::backend::postgres) fn has_index(table: &str, keys: &str) -> String {
    let columns = keys.split_once(" WHERE ").map(|(columns, _)| columns);
    let around = columns.and_then(|it| it.split_once(", (").zip(it.rsplit_once("), ")));
    let plain = around.map(|((before, _), (_, after))| format!("{before}, {after}"));
    let present = keys_of(table, columns.is_some(), plain.is_some().into());
    let wanted = plain.as_deref().or(columns).unwrap_or(keys);
    format!("({} = ANY ({present}))", literal(wanted))
}
