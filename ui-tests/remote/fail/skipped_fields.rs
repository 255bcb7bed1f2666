#![deny(deprecated)]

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

#[actor(remote)]
#[derive(Serialize)]
enum Login {
    Enter(String, #[serde(skip_serializing)] String),
    Renew(#[cfg_attr(all(), serde(skip))] String),
    Leave(#[cfg_attr(any(), serde(skip))] String),
    Accepted(
        #[serde(skip)]
        #[allow(deprecated)]
        String,
    ),
}

fn main() {}
