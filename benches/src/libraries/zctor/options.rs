//! Tokio's tasks ask one actor, with the options that a service has in production.

use tokio::runtime::Runtime;
use zctor::Metrics;
use zctor::prelude::*;

use crate::work::calls::{
    CAPACITY, Callee, FAILURES, PER_SECOND, Service, TIMEOUT, measure_shared,
};
use crate::work::{Options, Trial};

/// Declares an actor with the given attributes, in a separate module.
macro_rules! server {
    ($module:ident, $actor:meta $(, $option:meta)*) => {
        pub(super) mod $module {
            use super::*;

            #[$actor]
            pub enum Server {
                #[reply(u64)]
                $(#[$option])*
                Request,
            }

            #[handlers]
            impl ServerActor for Service {
                async fn request(&mut self) -> u64 {
                    self.serve().await
                }
            }

            impl Callee for ServerHandle {
                async fn call(&self) -> u64 {
                    self.request().await.expect("it answers")
                }
            }
        }
    };
}

server!(plain, actor);
server!(timed, actor(timeout = TIMEOUT));
server!(guarded, actor, breaker(failures = FAILURES));
server!(limited, actor, limit(PER_SECOND, per = "1s"));
server!(
    all,
    actor(mailbox = CAPACITY, timeout = TIMEOUT),
    breaker(failures = FAILURES),
    limit(PER_SECOND, per = "1s")
);

pub fn measure(runtime: &Runtime, trial: &Trial, options: Options, tasks: u64) -> f64 {
    let metrics = match options {
        Options::Measured => Metrics::Sampled,
        _ => Metrics::Off,
    };
    let system =
        runtime.block_on(async { super::build(System::builder().on_tokio().metrics(metrics)) });
    let (system, state) = (&*system, Service::default());
    match options {
        Options::Plain => {
            measure_shared(runtime, trial, tasks, plain::Server::spawn(system, state))
        }
        Options::Timeout => {
            measure_shared(runtime, trial, tasks, timed::Server::spawn(system, state))
        }
        Options::Breaker => {
            measure_shared(runtime, trial, tasks, guarded::Server::spawn(system, state))
        }
        Options::Limit => {
            measure_shared(runtime, trial, tasks, limited::Server::spawn(system, state))
        }
        Options::All | Options::Measured => {
            measure_shared(runtime, trial, tasks, all::Server::spawn(system, state))
        }
    }
}
