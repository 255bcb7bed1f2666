//! The queue of jobs: which job starts when, and on which node.

mod costs;
mod crashes;
mod crew;
mod deadlines;
mod enqueueing;
mod exploration;
mod health;
mod limits;
mod order;
mod retries;
mod steps;
mod versions;
