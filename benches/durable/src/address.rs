//! The ports of a server, and its dialect of the bank's routes.

use crate::client::Client;

#[derive(Clone, Copy)]
pub enum Request {
    Deposit {
        key: u64,
        cents: u64,
    },
    /// Sets a timer that deposits one cent. Only zctor has this route.
    DepositLater {
        key: u64,
        after_ms: u64,
    },
    /// Moves one cent.
    Transfer {
        key: u64,
        to: u64,
    },
    Balance {
        key: u64,
    },
}

#[derive(Clone, Default)]
pub struct Address {
    /// One for each node.
    pub ports: Vec<u16>,
    pub is_restate: bool,
}

impl Address {
    /// Spreads numbered clients over the nodes, as a load balancer does.
    pub async fn connect(&self, client: usize) -> Client {
        let port = self.ports[client % self.ports.len()];
        Client::connect(port).await.unwrap()
    }

    /// Returns the line and the body of a request.
    pub fn spell(&self, request: Request) -> (String, String) {
        if self.is_restate {
            let (key, handler, body) = match request {
                Request::Deposit { key, cents } => (key, "deposit", cents.to_string()),
                Request::DepositLater { .. } => panic!("the bank on Restate has no timers"),
                Request::Transfer { key, to } => (key, "transfer", format!("[\"k{to}\",1]")),
                Request::Balance { key } => (key, "balance", String::new()),
            };
            return (format!("POST /Account/k{key}/{handler}"), body);
        }
        let line = match request {
            Request::Deposit { key, cents } => format!("POST /accounts/k{key}/deposit/{cents}"),
            Request::DepositLater { key, after_ms } => {
                format!("POST /accounts/k{key}/deposit/1?after_ms={after_ms}")
            }
            Request::Transfer { key, to } => format!("POST /accounts/k{key}/transfer/k{to}/1"),
            Request::Balance { key } => format!("GET /accounts/k{key}"),
        };
        (line, String::new())
    }
}
