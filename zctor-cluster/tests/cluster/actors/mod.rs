//! The guarantees of docs/clusters/cluster.md: in simulation, and in `threads` with real threads and sockets.

mod backlog;
mod backpressure;
mod bad_input;
mod children;
mod credit;
mod ends;
mod errors;
mod hand_back;
mod handles;
mod health;
mod messages;
mod metrics;
mod names;
mod net;
mod placement;
mod queues;
mod shutdown;
mod store;
mod threads;
mod worker_budgets;
