//! The statements with which a commit changes jobs.

use std::sync::Arc;

use rusqlite::{Connection, OptionalExtension, Result};

use super::delivery::failure;
use super::reads::small_count;
use super::writes;
use crate::backend::jobs::CLAIMED;
use crate::backend::jobs::apply::JobRows;
use crate::backend::records::{Address, Dead, Failure, Lane, Message, MessageKey, Receipt};
use crate::base::ids::{MessageId, NodeId};
use crate::base::time::WallTime;

pub(super) fn attempts(
    file: &Connection,
    (Lane { to, name, .. }, id): &MessageKey,
) -> Result<Option<u32>> {
    let mut select = file.prepare_cached(
        "SELECT attempts FROM zctor_messages
         WHERE kind = ? AND timer = 0 AND key = ? AND lane = ? AND position = ? AND id = position",
    )?;
    let attempts = select.query_row((&to.kind, &to.key, name, id.0), |row| small_count(row, 0));
    attempts.optional()
}

impl JobRows<rusqlite::Error> for &Connection {
    fn attempts(&self, job: &MessageKey) -> Result<Option<u32>> {
        attempts(self, job)
    }

    fn record(&self, (lane, id): &MessageKey) -> Result<Option<Failure>> {
        let mut select = self.prepare_cached(
            "SELECT due, scheduled, first_attempt, crashes, running_on, uptime, error
             FROM zctor_failures WHERE id = ?",
        )?;
        let record = select.query_row([id.0], |row| failure(lane.clone(), row, 0));
        record.optional()
    }

    fn is_live(&self, node: NodeId) -> Result<bool> {
        Ok(!writes::fence(self, node)?.is_revoked)
    }

    fn running(&self, kind: &Arc<str>) -> Result<u32> {
        // The column of a parked claim is negative, so it joins no node.
        let mut select = self.prepare_cached(
            "SELECT count(*) FROM zctor_failures f CROSS JOIN zctor_nodes n ON n.id = f.running_on
             WHERE f.kind = ? AND f.due = ? AND n.revoked = 0",
        )?;
        select.query_row((kind, CLAIMED.0), |row| small_count(row, 0))
    }

    fn receipt(&self, of: &Address, id: &str) -> Result<Option<Receipt>> {
        let mut select = self.prepare_cached(
            "SELECT digest, reply, expires FROM zctor_receipts WHERE kind = ? AND key = ? AND id = ?",
        )?;
        let receipt = select.query_row((&of.kind, &of.key, id), |row| {
            Ok(Receipt {
                digest: row.get(0)?,
                reply: row.get::<_, Vec<u8>>(1)?.into(),
                expires: row.get(2)?,
            })
        });
        receipt.optional()
    }

    fn set_tell(&mut self, slot: &MessageKey, tell: Option<&Message>) -> Result<()> {
        writes::messages(self, [(slot, tell)])
    }

    fn set_attempts(
        &mut self,
        (lane, id): &MessageKey,
        attempts: u32,
        due: WallTime,
    ) -> Result<()> {
        let mut update = self.prepare_cached(
            "UPDATE zctor_messages SET attempts = ?, due = ?
             WHERE kind = ? AND timer = 0 AND key = ? AND lane = ? AND position = ?",
        )?;
        let Lane { to, name, .. } = lane;
        update.execute((attempts, due.0, &to.kind, &to.key, name, id.0))?;
        Ok(())
    }

    fn set_record(&mut self, id: MessageId, record: Option<&Failure>) -> Result<()> {
        writes::failure(self, id, record)
    }

    fn set_dead(&mut self, dead: &Dead) -> Result<()> {
        writes::dead_letter(self, dead.message.id, Some(dead))
    }

    fn set_receipt(&mut self, of: &Address, id: &str, receipt: &Receipt) -> Result<()> {
        writes::receipts(self, [(of, id, receipt)])
    }
}
