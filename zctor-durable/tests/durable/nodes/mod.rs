//! A store that many nodes share. Heartbeats never rest, so these tests keep simulated time short.

mod balance;
pub mod bank;
mod callers;
mod calls;
mod copies;
mod deadlocks;
mod departures;
mod failover;
pub mod faults;
pub mod fleet;
mod health;
mod joining;
mod load;
mod lost_owners;
mod offers;
mod outages;
mod outdated;
mod progress;
mod readiness;
mod stages;
pub mod troubles;
mod upgrades;
mod versions;
