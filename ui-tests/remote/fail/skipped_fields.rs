use serde::Serialize;
use zctor::prelude::*;

#[actor(durable, worker)]
#[derive(Serialize)]
enum Mail {
    Welcome {
        user: String,
        #[serde(skip)]
        password: String,
    },
}

#[actor(durable, key = u64)]
#[derive(Serialize)]
enum Account {
    Open,
    /// A timer stores it.
    #[internal]
    Remind(#[serde(skip)] String),
}

#[actor(remote)]
#[derive(Serialize)]
enum Login {
    Enter(String, #[serde(skip_serializing)] String),
    Renew(#[cfg_attr(all(), serde(skip))] String),
    Leave(#[cfg_attr(any(), serde(skip))] String),
    #[serde(skip)]
    Reset { password: String },
    #[serde(skip)]
    Ping,
    #[cfg(any())]
    Absent(#[serde(skip)] String),
    /// It never leaves its node.
    #[internal]
    Checked(#[serde(skip)] String),
}

#[derive(zctor_durable::Row, Serialize)]
#[row(table = "sessions")]
struct Session {
    user: String,
    #[serde(skip)]
    token: String,
}

fn main() {}
