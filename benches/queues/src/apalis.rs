//! The jobs on apalis-postgres, with batches and notifications.

use std::ops::Range;

use apalis::prelude::*;
use apalis_postgres::queries::push_tasks;
use apalis_postgres::{Config, PostgresStorage};
use sqlx::PgPool;

use crate::Mail;
use crate::node::{self, COMMITTED, STARTED};
use crate::settings::Settings;

const QUEUE: &str = "mail";

async fn mail(mail: Mail) -> Result<(), BoxDynError> {
    STARTED.note(mail.number);
    Ok(())
}

pub struct Apalis {
    pool: PgPool,
    settings: Settings,
}

impl Apalis {
    pub async fn open(pool: PgPool, settings: Settings) -> Apalis {
        PostgresStorage::setup(&pool).await.unwrap();
        Apalis { pool, settings }
    }
}

impl node::Queue for Apalis {
    /// Takes one round trip. The storage's `push` would add `BEGIN` and `COMMIT`.
    async fn fill(&self, numbers: Range<u64>) {
        let bodies = numbers.map(|number| serde_json::to_vec(&Mail { number }).unwrap());
        let tasks = bodies.map(|body| TaskBuilder::new(body).build()).collect();
        let mut connection = self.pool.acquire().await.unwrap();
        push_tasks::<sqlx::PgConnection>(&mut connection, QUEUE, tasks)
            .await
            .unwrap();
    }

    async fn enqueue(&self, number: u64) {
        self.fill(number..number + 1).await;
        COMMITTED.note(number);
    }

    /// A worker fetches and completes in turn, so several workers share the node's slots.
    fn work(&self) {
        let settings = self.settings;
        for index in 0..settings.fetchers {
            // The fetch has already claimed a job. `lock_tasks` would only mark it as running.
            let config = Config::default().queue(QUEUE).lock_tasks(false);
            let backend = PostgresStorage::<Mail>::new(&self.pool)
                .with_config(config.batch_size(settings.batch))
                .with_pubsub()
                .poll_with_interval(settings.poll);
            let worker = WorkerBuilder::new(format!("{}-{index}", std::process::id()))
                .backend(backend)
                .concurrency(settings.concurrency.div_ceil(settings.fetchers))
                .build(mail);
            tokio::spawn(async move { worker.run().await.unwrap() });
        }
    }
}
