//! The task that ends a node: when it has left, or in the last phase of its system's shutdown.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use zctor::extend::{Services, ShutdownPhase};

use crate::driver::Driver;
use crate::health::Reports;
use crate::names::directory::Directory;

/// The time between two looks at the queues during a shutdown.
const INTERVAL: Duration = Duration::from_millis(2);
/// The time for which a silent peer can delay a shutdown by not confirming its notice.
const NOTICE_TIME: Duration = Duration::from_millis(250);

pub(crate) fn start(
    directory: &Arc<Directory>,
    driver: &Arc<Driver>,
    reports: &Arc<Reports>,
    says_goodbye: bool,
) {
    let services = &directory.host.services;
    let work = format!("the node `{}` to deliver its messages", directory.host.name);
    let mut hook = services.shutdown_hook(ShutdownPhase::Cluster, work);
    // It also closes if the system ends and drops this task.
    let directory = scopeguard::guard(Arc::clone(directory), |it| it.close());
    let reports = scopeguard::guard(Arc::clone(reports), |reports| reports.close());
    let driver = Arc::clone(driver);
    services.spawn(async move {
        let _reports = reports;
        let mut left = pin!(driver.left());
        let has_left = poll_fn(|cx| match left.as_mut().poll(cx) {
            Poll::Ready(()) => Poll::Ready(true),
            Poll::Pending => hook.poll_due(cx).map(|()| false),
        });
        if has_left.await {
            return;
        }
        if says_goodbye {
            return driver.leave().await;
        }
        let host = &directory.host;
        let notice = driver.announce_shutdown();
        let _ = host.services.timeout(NOTICE_TIME, notice).await;
        while !host.has_delivered_all() && !hook.is_given_up() {
            host.services.sleep(INTERVAL).await;
        }
        drop(hook);
        left.await;
    });
}
