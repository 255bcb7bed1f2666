//! A store, and the process of [`super::service`] that runs on it.

use crate::postgres::Tables;
use crate::servers::Server;

pub struct Shop {
    pub server: Server,
    location: String,
}

impl Shop {
    pub async fn start(location: String) -> Shop {
        let mut server = Server::default();
        server.grow(1, &location, &["waiting"]);
        if location.starts_with("postgres://") {
            Tables::open(&location).await.until_balanced(1).await;
        }
        Shop { server, location }
    }

    /// Replaces the process. It shuts down first, because a job gives up after five crashes.
    pub async fn restart(self) -> Shop {
        self.send("POST /shutdown").await;
        drop(self.server);
        Shop::start(self.location).await
    }

    pub async fn send(&self, line: &str) -> String {
        let mut client = self.server.address.connect(0).await;
        let answer = client.request(line, "", None).await;
        let answer = answer.unwrap_or_else(|error| panic!("`{line}` has failed: {error}"));
        answer.to_owned()
    }

    pub async fn number(&self, line: &str) -> u64 {
        self.send(line).await.parse().unwrap()
    }
}
