//! [`Target`]: a PostgreSQL database, and the way to connect to it.

use std::fmt;
use std::future::poll_fn;

use tokio_postgres::error::DbError;
use tokio_postgres::{AsyncMessage, Client, Config, NoTls};

use crate::error::StoreError;

#[derive(Clone, Debug)]
pub(crate) struct Target {
    config: Box<Config>,
    schema: String,
}

impl Target {
    pub(crate) fn parse(text: &str) -> Result<Target, StoreError> {
        let (url, schema) = text.split_once("?schema=").unwrap_or((text, "zctor"));
        let config = url.parse().map_err(|e| StoreError::caused("bad URL", e))?;
        let (config, schema) = (Box::new(config), schema.to_owned());
        Ok(Target { config, schema })
    }

    pub(crate) fn schema(&self) -> &str {
        &self.schema
    }

    /// Connects to a writable server, and spawns the connection's task on the current tokio runtime.
    pub(crate) async fn connect(
        &self,
        on_notice: impl Fn(DbError) + Send + 'static,
    ) -> Result<Client, StoreError> {
        let failed = |error| StoreError::caused(format_args!("cannot connect to {self}"), error);
        let (client, mut connection) = self.config.connect(NoTls).await.map_err(failed)?;
        tokio::spawn(async move {
            while let Some(Ok(message)) = poll_fn(|cx| connection.poll_message(cx)).await {
                if let AsyncMessage::Notice(notice) = message {
                    on_notice(notice);
                }
            }
        });
        Ok(client)
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "postgres://{:?}", self.config.get_hosts())
    }
}
