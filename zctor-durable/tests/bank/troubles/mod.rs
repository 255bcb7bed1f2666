//! The example `tickets` in trouble: its inspectors name the true cause as the only problem, and are well
//! again afterwards. With `--nocapture`, each test prints its problems and their times. The aim is 15 s,
//! but no test fails for being late.
//!
//! | variable | meaning |
//! |---|---|
//! | `ZCTOR_TROUBLE_SECONDS` | for how long the cause must stay the only problem, instead of 6. Calls time out after 30 |
//! | `ZCTOR_HEALTHY_SECONDS` | the length of the healthy run with a rolling update, instead of 30. If it is set, a reported delay fails a healthy run too |

mod database;
mod service;
mod sessions;
mod shop;
mod verdicts;
