//! Stands for the client of your payment provider. The amount decides what happens: 13 cents fail, 666 cents hang,
//! and more than 100,000 are declined.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use std::{fmt, io};

const LATENCY: Duration = Duration::from_millis(20);

#[derive(Debug)]
pub struct Declined(&'static str);

impl fmt::Display for Declined {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "declined: {}", self.0)
    }
}

#[derive(Clone, Default)]
pub struct Provider {
    charges: Arc<AtomicU64>,
}

impl Provider {
    pub async fn charge(&self, cents: u64) -> io::Result<Result<u64, Declined>> {
        tokio::time::sleep(LATENCY).await;
        match cents {
            13 => Err(io::ErrorKind::ConnectionReset.into()),
            666 => std::future::pending().await,
            100_001.. => Ok(Err(Declined("the amount is too large"))),
            _ => Ok(Ok(self.charges.fetch_add(1, Relaxed) + 1)),
        }
    }

    pub async fn refund(&self, receipt: u64) -> io::Result<Result<(), Declined>> {
        tokio::time::sleep(LATENCY).await;
        let is_known = (1..=self.charges()).contains(&receipt);
        Ok(is_known.then_some(()).ok_or(Declined("no such receipt")))
    }

    pub fn charges(&self) -> u64 {
        self.charges.load(Relaxed)
    }
}
