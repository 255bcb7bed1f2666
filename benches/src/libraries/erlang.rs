//! Erlang/OTP, if `escript` is installed: only for restarts, which follow OTP.

use std::process::Command;

use crate::work::{Trial, Work};

pub fn measure(trial: &Trial) -> Option<f64> {
    if trial.work != Work::Panic {
        return None;
    }
    let times = trial.times;
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/src/libraries/erlang.escript");
    let output = Command::new("escript")
        .arg(script)
        .arg(times.to_string())
        .output()
        .ok()?;
    // Nanoseconds per restart.
    String::from_utf8(output.stdout).ok()?.trim().parse().ok()
}
