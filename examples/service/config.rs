//! The settings, from environment variables.

use std::fmt::Display;
use std::str::FromStr;
use std::time::Duration;

use zctor::flow_control::{BreakerSettings, Rate};

pub struct Config {
    pub listen: String,
    /// The address of the server that sends exchange rates.
    pub feed: Option<String>,
    /// The longest delay before the feed reconnects.
    pub longest_delay: Duration,
    pub gateways: usize,
    pub rate: Rate,
    pub breaker: BreakerSettings,
}

impl Config {
    pub fn from_env() -> zctor::Result<Config> {
        Ok(Config {
            listen: var("LISTEN", "127.0.0.1:3000".to_owned())?,
            feed: std::env::var("FEED").ok(),
            longest_delay: Duration::from_millis(var("FEED_DELAY_MS", 10_000)?),
            gateways: var("GATEWAYS", 8)?,
            rate: Rate::new(var("CHARGES_PER_SECOND", 200)?, Duration::from_secs(1)),
            breaker: BreakerSettings::new()
                .failures(var("BREAKER_FAILURES", 5)?)
                .recovery(Duration::from_secs(var("BREAKER_SECONDS", 30)?)),
        })
    }
}

fn var<T: FromStr<Err: Display>>(name: &str, default: T) -> Result<T, String> {
    match std::env::var(name) {
        Ok(value) => value.parse().map_err(|error| format!("{name}: {error}")),
        Err(_) => Ok(default),
    }
}
