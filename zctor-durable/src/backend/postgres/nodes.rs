//! The statements about nodes: joining, a fence and the roster. See `sql/nodes.sql`.

use std::sync::Arc;

use tokio_postgres::{Error, Row};

use super::connection::Connection;
use super::errors::Fault;
use super::statement::Statement;
use crate::backend::roster::{Contact, Holder, MAX_NODES, Member, Roster, SHARDS};
use crate::backend::{Fence, Session, first_clock};

pub(super) async fn join(
    connection: &Connection,
    schema: &str,
    node: i64,
    contact: &Contact,
    now: i64,
) -> Result<Session, Fault> {
    let mut call = Statement::call(schema, "zctor_join_1");
    call.bind(node).bind(contact.process).bind(&*contact.name);
    call.bind(&*contact.address).bind(&*contact.host);
    call.bind(first_clock(0, now)).bind(MAX_NODES as i32);
    let row = connection.query_one(&call).await?;
    let Some(slot) = row.try_get::<_, Option<i32>>(0)? else {
        return Err(Fault::Unfit(format!(
            "it has {MAX_NODES} live nodes, which is the limit; stop some of them"
        )));
    };
    Ok(Session {
        node,
        slot: slot as u16,
        clock: row.try_get(1)?,
        store_id: row.try_get(2)?,
    })
}

pub(super) async fn fence(
    connection: &Connection,
    schema: &str,
    node: i64,
) -> Result<Fence, Fault> {
    let mut select = Statement::new(format!(
        "SELECT n.commit_number, n.revoked, is_standby FROM pg_is_in_recovery() is_standby
         LEFT JOIN {schema}.zctor_nodes n ON n.id = $1"
    ));
    let row = connection.query_one(select.bind(node)).await?;
    // A pooler may have been pointed at a standby, which could lack the fence or its revocation.
    if row.try_get(2)? {
        let cause = "the server is a standby; connect to the primary";
        return Err(Fault::Unfit(cause.into()));
    }
    Ok(match (row.try_get(0)?, row.try_get(1)?) {
        (Some(number), Some(is_revoked)) => Fence { number, is_revoked },
        _ => Fence::MISSING,
    })
}

pub(super) async fn roster(
    connection: &Connection,
    schema: &str,
    with_shards: bool,
) -> Result<Roster, Fault> {
    let mut call = Statement::call(schema, "zctor_roster_1");
    let mut roster = Roster::default();
    for row in connection.query(call.bind(with_shards)).await? {
        match row.try_get("part")? {
            "node" => roster.members.push(member(&row)?),
            "kind" => {
                let kind: &str = row.try_get("name")?;
                roster.shards.insert(kind.into(), holders(&row)?);
            }
            _ => (roster.clock, roster.now) = (row.try_get("clock")?, row.try_get("server_time")?),
        }
    }
    Ok(roster)
}

fn member(row: &Row) -> Result<Member, Error> {
    let kinds: Vec<&str> = row.try_get("kinds")?;
    Ok(Member {
        node: row.try_get("node")?,
        contact: Contact {
            process: row.try_get("process")?,
            name: row.try_get("name")?,
            address: row.try_get("address")?,
            host: row.try_get("host")?,
        },
        number: row.try_get("number")?,
        moved_at: row.try_get("moved_at")?,
        clock: row.try_get("clock")?,
        kinds: kinds.into_iter().map(Arc::from).collect(),
    })
}

fn holders(row: &Row) -> Result<Vec<Holder>, Error> {
    let shards: Vec<i16> = row.try_get("shards")?;
    let (nodes, epochs): (Vec<i64>, Vec<i64>) = (row.try_get("holders")?, row.try_get("epochs")?);
    let mut holders = vec![Holder::default(); SHARDS];
    for ((shard, node), epoch) in shards.into_iter().zip(nodes).zip(epochs) {
        if let Some(holder) = holders.get_mut(shard as usize) {
            *holder = Holder { node, epoch };
        }
    }
    Ok(holders)
}
