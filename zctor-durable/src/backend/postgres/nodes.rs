//! The statements about nodes: joining, a fence, the roster and the links between its members.

use std::sync::Arc;

use tokio_postgres::{Error, Row};

use super::connection::Connection;
use super::errors::Fault;
use super::statement::{Scope, Statement, bigint};
use super::{Shared, lineage, node_keys, store_row, versions};
use crate::backend::roster::{
    Applicant, Joined, MAX_NODES, Member, Roster, SHARDS, ShardRow, Unreached,
};
use crate::backend::{Fence, FenceMove, Session};
use crate::base::ids::{CommitNumber, Epoch, IdClock, NodeId, ProcessId};

const HAS_JOINED: &str = "c.free_slot IS NOT NULL";

pub(super) async fn join(
    connection: &Connection,
    shared: &Shared,
    applicant: &Applicant,
) -> Result<Option<Joined>, Fault> {
    let schema = &*shared.schema;
    let scope = Scope { schema, seen: None };
    let (node, contact) = (applicant.node, &applicant.contact);
    let mut call = Statement::call(scope, "zctor_join_2");
    call.check_with(scope, "zctor_expel_untagged_1");
    call.bind(node).bind(contact.process).bind(&*contact.name);
    call.bind(&*contact.address).bind(&*contact.host);
    call.bind(MAX_NODES as i32);
    call.bind(applicant.store_id.as_deref());
    call.bind(bigint(applicant.patience.as_millis()));
    let timeline = applicant.timeline;
    call.bind(lineage::lowest_timeline(connection, timeline).await?);
    call.bind(timeline.map(|timeline| timeline.mark.node));
    call.bind(timeline.map(|timeline| timeline.mark.number));
    call.follow_with(scope, "zctor_record_release_1", HAS_JOINED, |call| {
        call.bind(node).bind(env!("CARGO_PKG_VERSION"));
    });
    if let Some(key) = shared.own_key.get() {
        call.follow_with(scope, node_keys::PUBLISH, HAS_JOINED, |call| {
            node_keys::bind(call, contact, key);
        });
    }
    let row = connection.query_one(&call).await;
    if row.as_ref().is_err_and(Fault::is_too_many_rows) {
        store_row::check(&store_row::read(connection, schema).await?, schema)?;
    }
    let row = row?;
    let Some(slot) = row.try_get::<_, Option<i32>>(0)? else {
        return Ok(None);
    };
    let session = Session {
        node,
        slot: slot as u16,
        clock: row.try_get(1)?,
        store_id: row.try_get(2)?,
        follows_crash: false,
    };
    Ok(Some(Joined {
        session,
        place: format!("{}/{schema}", row.try_get::<_, &str>(3)?),
        now: row.try_get(4)?,
    }))
}

pub(super) async fn fence(
    connection: &Connection,
    schema: &str,
    node: NodeId,
) -> Result<Fence, Fault> {
    // Each query waits for this, so it calls one function that makes its own check.
    let mut select = Statement::new(format!("SELECT {schema}.zctor_fence_2($1)")).frequent();
    let row = connection.query_one(select.bind(node)).await?;
    Ok(match row.try_get::<_, Option<Vec<i64>>>(0)?.as_deref() {
        Some(&[number, revoked]) => Fence {
            number: CommitNumber(number),
            is_revoked: revoked != 0,
        },
        _ => Fence::MISSING,
    })
}

/// Returns the `FROM` and `WHERE` of the nodes that were revoked while they ran the kind `$1`. A process that
/// has returned has a later row, which replaces the earlier one once it has the kind or has ended.
pub(super) fn lost_hosts(schema: &str) -> String {
    format!(
        "FROM {schema}.zctor_nodes n WHERE n.revoked AND $1 = ANY (n.kinds) AND NOT EXISTS (
            SELECT FROM {schema}.zctor_nodes later WHERE later.process = n.process AND later.clock > n.clock
                AND (later.revoked OR $1 = ANY (later.kinds)))"
    )
}

pub(super) async fn last_lost_host(
    connection: &Connection,
    schema: &str,
    kind: Arc<str>,
) -> Result<Option<IdClock>, Fault> {
    let mut select = Statement::new(format!("SELECT max(clock) {}", lost_hosts(schema)));
    Ok(connection
        .query_one(select.bind(&*kind))
        .await?
        .try_get(0)?)
}

pub(super) async fn beat(
    connection: &Connection,
    schema: &str,
    step: FenceMove,
) -> Result<bool, Fault> {
    let mut call = Statement::call(Scope { schema, seen: None }, "zctor_beat_1");
    call.bind(step.node).bind(step.from).bind(step.slack);
    Ok(connection.query_one(&call).await?.try_get(0)?)
}

pub(super) async fn links(
    connection: &Connection,
    scope: Scope<'_>,
    node: NodeId,
    unreached: Vec<ProcessId>,
) -> Result<Unreached, Fault> {
    let mut call = Statement::call(scope, "zctor_links_1");
    call.bind(node).bind_array(Some(unreached));
    let rows = connection.query(&call).await?;
    let list = |row: &Row| Ok((row.try_get(0)?, row.try_get(1)?));
    rows.iter().map(list).collect()
}

pub(super) async fn roster(
    connection: &Connection,
    shared: &Shared,
    with_shards: bool,
) -> Result<Roster, Fault> {
    let function = if with_shards {
        "zctor_roster_3"
    } else {
        "zctor_roster_2"
    };
    let call = || {
        let mut call = Statement::call(shared.scope(), function);
        call.bind(with_shards);
        call
    };
    let mut roster = Roster::default();
    for row in shared.lineage.query(connection, call).await? {
        match row.try_get("part")? {
            "node" => roster.members.push(member(&row)?),
            "kind" => {
                let kind: &str = row.try_get("name")?;
                roster.shards.insert(kind.into(), holders(&row)?);
            }
            "version" => versions::add_to(&mut roster, &row)?,
            _ => {
                (roster.clock, roster.now) = (row.try_get("clock")?, row.try_get("server_time")?);
                roster.timeline = row.try_get("timeline")?;
                roster.system = row.try_get("system")?;
            }
        }
    }
    shared.lineage.note(&roster);
    Ok(roster)
}

fn member(row: &Row) -> Result<Member, Error> {
    let kinds: Vec<&str> = row.try_get("kinds")?;
    Ok(Member {
        node: row.try_get("node")?,
        contact: node_keys::contact(row)?,
        number: row.try_get("number")?,
        moved_at: row.try_get("moved_at")?,
        clock: row.try_get("clock")?,
        kinds: kinds.into_iter().map(Arc::from).collect(),
    })
}

fn holders(row: &Row) -> Result<Vec<ShardRow>, Error> {
    let shards: Vec<i16> = row.try_get("shards")?;
    let nodes: Vec<NodeId> = row.try_get("holders")?;
    let epochs: Vec<Epoch> = row.try_get("epochs")?;
    let mut holders = vec![ShardRow::default(); SHARDS];
    for ((shard, node), epoch) in shards.into_iter().zip(nodes).zip(epochs) {
        if let Some(holder) = holders.get_mut(shard as usize) {
            *holder = ShardRow { node, epoch };
        }
    }
    Ok(holders)
}
