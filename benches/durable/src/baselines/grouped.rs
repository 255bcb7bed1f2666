//! The bank with a hand-written group commit on PostgreSQL. It keeps the balances in memory, and
//! writes all waiting requests with one statement. It has no fence, so it is correct only as the
//! single writer, and is the limit for a store that has one.

use std::collections::HashMap;
use std::sync::Arc;

use axum::Router;
use tokio::sync::{mpsc, oneshot};
use tokio_postgres::{Client, Error, Statement};

use super::routes::{self, Balance, Ledger, Order, READ, TABLES};
use crate::postgres::connect;

const WRITE: &str = "WITH remembered AS (
        INSERT INTO receipts SELECT * FROM unnest($3::text[], $4::bigint[])
    ) INSERT INTO accounts SELECT * FROM unnest($1::text[], $2::bigint[])
    ON CONFLICT (key) DO UPDATE SET cents = excluded.cents";
const RECALL: &str = "SELECT id, reply FROM receipts WHERE id = ANY($1)";

type Waiting = (Order, oneshot::Sender<Balance>);

pub async fn router(url: &str) -> Router {
    let client = Arc::new(connect(url).await);
    client.batch_execute(TABLES).await.unwrap();
    // A plan that is made while the receipts are few would go on scanning all of them.
    let use_indexes = "SET enable_seqscan = off";
    client.batch_execute(use_indexes).await.unwrap();
    let mut writer = Writer {
        write: client.prepare(WRITE).await.unwrap(),
        recall: client.prepare(RECALL).await.unwrap(),
        client: Arc::clone(&client),
        balances: HashMap::new(),
    };
    let (queue, mut waiting) = mpsc::unbounded_channel::<Waiting>();
    tokio::spawn(async move {
        let mut batch = Vec::new();
        while waiting.recv_many(&mut batch, usize::MAX).await > 0 {
            let (orders, replies): (Vec<_>, Vec<_>) = batch.drain(..).unzip();
            let balances = writer.commit(&orders).await.unwrap();
            for (reply, balance) in replies.into_iter().zip(balances) {
                let _ = reply.send(balance);
            }
        }
    });
    let read = client.prepare(READ).await.unwrap();
    routes::router(Grouped {
        queue,
        client,
        read,
    })
}

#[derive(Clone)]
struct Grouped {
    queue: mpsc::UnboundedSender<Waiting>,
    client: Arc<Client>,
    read: Statement,
}

impl Ledger for Grouped {
    async fn apply(&self, order: Order) -> Balance {
        let (reply, balance) = oneshot::channel();
        self.queue.send((order, reply)).unwrap();
        balance.await.unwrap()
    }

    async fn read(&self, key: String) -> i64 {
        let row = self.client.query_opt(&self.read, &[&key]).await;
        row.unwrap().map_or(0, |row| row.get(0))
    }
}

struct Writer {
    client: Arc<Client>,
    write: Statement,
    recall: Statement,
    balances: HashMap<String, i64>,
}

impl Writer {
    async fn commit(&mut self, orders: &[Order]) -> Result<Vec<Balance>, Error> {
        let ids = Vec::from_iter(orders.iter().filter_map(|order| order.id.as_deref()));
        let mut stored = HashMap::<String, Balance>::new();
        if !ids.is_empty() {
            let rows = self.client.query(&self.recall, &[&ids]).await?;
            stored.extend(rows.iter().map(|row| (row.get(0), row.get(1))));
        }
        let (mut changed, mut receipts) = (HashMap::new(), HashMap::new());
        let mut replies = Vec::new();
        for order in orders {
            let id = order.id.as_deref();
            let known = id.and_then(|id| stored.get(id).or(receipts.get(id)).copied());
            let reply = known.unwrap_or_else(|| self.apply(order, &mut changed));
            if let (Some(id), None) = (id, known) {
                receipts.insert(id, reply);
            }
            replies.push(reply);
        }
        let (keys, cents): (Vec<_>, Vec<_>) = changed.into_iter().unzip();
        let (ids, answers): (Vec<_>, Vec<_>) = receipts.into_iter().unzip();
        self.client
            .execute(&self.write, &[&keys, &cents, &ids, &answers])
            .await?;
        Ok(replies)
    }

    fn apply<'a>(&mut self, order: &'a Order, changed: &mut HashMap<&'a str, i64>) -> Balance {
        let mut add = |key: &'a str, cents: i64| {
            let balance = self.balances.entry(key.to_owned()).or_default();
            *balance = Some(*balance + cents).filter(|cents| *cents >= 0)?;
            changed.insert(key, *balance);
            Some(*balance)
        };
        match &order.to {
            Some(to) => add(&order.key, -order.cents).inspect(|_| _ = add(to, order.cents)),
            None => add(&order.key, order.cents),
        }
    }
}
