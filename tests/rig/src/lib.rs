//! Real processes for tests: PostgreSQL, its poolers, TCP proxies, and nodes of the example `bank`.
//!
//! Each listens on the loopback interface or in a closed [`network`], except for the authenticated port that
//! an example opens for other nodes. It ends when its value is dropped, and also when the test process dies.
//! A function that fails panics, with the log of the process.
//!
//! | variable | meaning |
//! |---|---|
//! | `ZCTOR_POSTGRES` | the `bin` folder of the PostgreSQL to test, instead of the installed one |
//! | `ZCTOR_PATIENCE` | the seconds after which a wait fails its test, instead of 120 |

#![cfg(unix)]

mod authority;
pub mod bank;
mod cleanup;
mod disk;
pub mod examples;
mod folder;
pub mod http;
pub mod network;
mod poolers;
mod port;
mod postgres;
mod process;
mod program;
pub mod proxy;
mod sockets;
mod sqlx;
mod wait;

pub use fastrand;

pub use self::authority::Authority;
pub use self::disk::SmallDisk;
pub use self::folder::Folder;
pub use self::poolers::{Bouncer, Pgpool};
pub use self::port::free_port;
pub use self::postgres::{Replication, Server, url, url_as};
pub use self::process::{output_of, run, succeeds};
pub use self::program::program;
pub use self::sqlx::sqlx_program;
pub use self::wait::{patience, wait_for, wait_until};

/// Returns 16 random hexadecimal digits.
pub fn random() -> String {
    use std::hash::{BuildHasher, RandomState};

    format!("{:016x}", RandomState::new().hash_one(0))
}
