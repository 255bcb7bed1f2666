//! The jobs on graphile_worker, with local queues, batched completions and notifications.

use std::ops::Range;
use std::sync::Arc;

use graphile_worker::{
    IntoTaskHandlerResult, JobSpec, LocalQueueConfig, TaskHandler, Worker, WorkerContext,
    WorkerOptions, WorkerUtils,
};
use sqlx::PgPool;

use crate::Mail;
use crate::node::{COMMITTED, Queue, STARTED};
use crate::settings::Settings;

impl TaskHandler for Mail {
    const IDENTIFIER: &'static str = "mail";

    async fn run(self, _: WorkerContext) -> impl IntoTaskHandlerResult {
        STARTED.note(self.number);
    }
}

pub struct Graphile {
    worker: Arc<Worker>,
    utils: WorkerUtils,
}

impl Graphile {
    pub async fn open(pool: PgPool, settings: Settings) -> Graphile {
        let mut options = WorkerOptions::default()
            .pg_pool(pool)
            .concurrency(settings.concurrency)
            .poll_interval(settings.poll)
            .use_notification_delivery(true)
            .complete_job_batch_delay(settings.delay)
            .listen_os_shutdown_signals(false)
            .define_job::<Mail>();
        if settings.batch > 0 {
            let queue = LocalQueueConfig::default().with_size(settings.batch);
            options = options.local_queue(queue.with_queue_count(settings.fetchers));
        }
        let worker = Arc::new(options.init().await.unwrap());
        let utils = worker.create_utils();
        Graphile { worker, utils }
    }
}

impl Queue for Graphile {
    async fn fill(&self, numbers: Range<u64>) {
        let spec = JobSpec::default();
        let jobs = Vec::from_iter(numbers.map(|number| (Mail { number }, &spec)));
        self.utils.add_jobs(&jobs).await.unwrap();
    }

    async fn enqueue(&self, number: u64) {
        let job = self.utils.add_job(Mail { number }, JobSpec::default());
        job.await.unwrap();
        COMMITTED.note(number);
    }

    fn work(&self) {
        let worker = Arc::clone(&self.worker);
        tokio::spawn(async move { worker.run().await.unwrap() });
    }
}
