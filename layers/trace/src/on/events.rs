//! Reports as events of `tracing`.

use tracing::subscriber::NoSubscriber;
use zctor_executor::Job;

use crate::{Level, Report};

/// Returns true if this thread has a subscriber that may want an event of this level.
pub fn is_read(level: Level) -> bool {
    let level = match level {
        Level::Error => tracing::Level::ERROR,
        Level::Warn => tracing::Level::WARN,
        Level::Info => tracing::Level::INFO,
    };
    tracing::level_enabled!(level)
        && !tracing::dispatcher::get_default(|it| it.is::<NoSubscriber>())
}

/// Returns a job that gives the event to this thread's subscriber.
pub fn event(report: Report) -> Job {
    let subscriber = tracing::dispatcher::get_default(Clone::clone);
    let Report {
        level,
        system,
        kind,
        actor,
        protocol,
        node,
        name,
        left_out,
        text,
    } = report;
    macro_rules! event {
        ($level:ident) => {
            tracing::event!(
                target: "zctor",
                parent: None,
                tracing::Level::$level,
                system = &*system, kind, actor, protocol, node, name, left_out,
                "{text}"
            )
        };
    }
    Box::new(move || {
        tracing::dispatcher::with_default(&subscriber, || match level {
            Level::Error => event!(ERROR),
            Level::Warn => event!(WARN),
            Level::Info => event!(INFO),
        });
    })
}
