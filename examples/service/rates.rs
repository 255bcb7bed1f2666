//! The exchange rates, and the feed that updates them.

use std::collections::HashMap;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;
use zctor::prelude::*;

/// A feed that is silent for this long is considered broken.
const SILENCE: Duration = Duration::from_secs(60);

#[actor(mailbox = 256, timeout = "1s")]
pub enum Rates {
    /// A line of the feed, such as `USD 0.92`. A bad line is reported, and the known rates stay.
    #[on_error(resume)]
    Update { line: String },
    /// Converts an amount into euro cents. Returns `None` for an unknown currency.
    #[reply(Option<u64>)]
    InEuros { currency: String, cents: u64 },
}

pub struct RatesState(HashMap<String, f64>);

impl Default for RatesState {
    fn default() -> RatesState {
        RatesState(HashMap::from([("EUR".to_owned(), 1.0)]))
    }
}

#[handlers]
impl RatesActor for RatesState {
    fn update(&mut self, line: String) -> zctor::Result<()> {
        let (currency, rate) = line
            .split_once(' ')
            .ok_or("expected a currency and a rate")?;
        let rate: f64 = rate.parse()?;
        if !rate.is_normal() || rate < 0.0 {
            return Err(format!("{rate} is no exchange rate").into());
        }
        self.0.insert(currency.to_owned(), rate);
        Ok(())
    }

    fn in_euros(&self, currency: String, cents: u64) -> Option<u64> {
        Some((cents as f64 * self.0.get(&currency)?).round() as u64)
    }
}

/// Reads one connection. The supervisor calls this again after an error.
pub async fn read_feed(address: &str, rates: &RatesHandle) -> zctor::Result<()> {
    let stream = timeout(SILENCE, TcpStream::connect(address)).await??;
    let mut lines = BufReader::new(stream).lines();
    while let Some(line) = timeout(SILENCE, lines.next_line()).await?? {
        rates.update(line).await?;
    }
    Err("the feed has closed its connection".into())
}
