//! The command line.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{CommandFactory, Parser};
use zctor_cluster::Config;
use zctor_cluster::link::{Direct, Tls};

/// Serves accounts whose balances survive the process.
#[derive(Parser)]
#[command(name = "bank")]
pub struct Options {
    /// A SQLite file, which is created if it does not exist, or a `postgres://` URL.
    #[arg(long, value_name = "PATH_OR_URL", default_value = "bank.db")]
    pub store: OsString,
    /// The address of the service. Port 0 picks a free port.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:3000")]
    pub listen: String,
    /// Serve the inspector, with metrics for Prometheus at /metrics.
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, default_missing_value = "127.0.0.1:7070")]
    pub inspect: Option<String>,
    /// For how long an `Idempotency-Key` is remembered.
    #[arg(long, value_name = "SECONDS", default_value_t = 24 * 60 * 60)]
    pub keep_receipts: u64,
    /// Run no wallets, and forward each request to another node. Needs PostgreSQL.
    #[arg(long, conflicts_with = "keep_receipts")]
    pub caller_only: bool,
    /// Print the SQL that creates the table `entries` in PostgreSQL, for a service whose role may not.
    #[arg(long, value_name = "SCHEMA", num_args = 0..=1, default_missing_value = "zctor")]
    pub print_sql: Option<String>,
    /// Check that this release can read the store, and exit. It writes nothing, so the service can keep running.
    #[arg(long, conflicts_with_all = ["print_sql", "caller_only"])]
    pub check: bool,
    /// The port on which this node listens for other nodes, for a firewall. By default it is a free port.
    #[arg(long, value_name = "PORT")]
    pub node_port: Option<u16>,
    /// The address or name at which other nodes reach this node, instead of its private addresses.
    #[arg(long, value_name = "HOST")]
    pub node_host: Option<String>,

    /// The unique name of this node. With --tls it is the name in the node's certificate.
    #[arg(long, value_name = "NAME", requires = "link")]
    #[arg(help_heading = CLUSTER)]
    node: Option<String>,
    /// The address on which this node listens for other nodes, such as 10.0.0.5:7400.
    #[arg(long, value_name = "ADDRESS", requires = "node")]
    #[arg(help_heading = CLUSTER)]
    link: Option<String>,
    /// The address at which other nodes reach this node, if it differs from --link.
    #[arg(long, value_name = "ADDRESS", requires = "link")]
    #[arg(help_heading = CLUSTER)]
    advertise: Option<String>,
    /// The folder with ca.crt, tls.crt and tls.key. A link beyond loopback needs it.
    #[arg(long, value_name = "DIR", requires = "link")]
    #[arg(help_heading = CLUSTER)]
    tls: Option<PathBuf>,
}

const CLUSTER: &str = "A cluster with your own certificates";

impl Options {
    /// Parses the arguments, or exits. clap would quote a stray argument, which may be a URL with a
    /// password.
    pub fn from_command_line() -> Options {
        Options::try_parse().unwrap_or_else(|mut error| {
            let argument = error.get(ContextKind::InvalidArg).map(ToString::to_string);
            let is_flag =
                argument.is_some_and(|it| it.starts_with('-') && !it.contains(['@', '=']));
            if error.kind() == ErrorKind::UnknownArgument && !is_flag {
                let text =
                    "unexpected argument; put `--store` before the store, and quote the store";
                Options::command().error(error.kind(), text).exit();
            }
            let value = error.get(ContextKind::InvalidValue);
            if value.is_some_and(|it| it.to_string().contains(['@', '='])) {
                error.insert(ContextKind::InvalidValue, ContextValue::String("…".into()));
            }
            error.exit()
        })
    }

    /// Returns the settings of this node, if it has a link. It needs no seeds, because the nodes
    /// find one another in the database.
    pub fn cluster(&self) -> zctor::Result<Option<Config>> {
        let (Some(name), Some(address)) = (&self.node, &self.link) else {
            return Ok(None);
        };
        let mut link = Direct::new(address);
        if let Some(address) = &self.advertise {
            link = link.advertise(address);
        }
        if let Some(dir) = &self.tls {
            let [ca, certificate, key] = ["ca.crt", "tls.crt", "tls.key"].map(|it| dir.join(it));
            link = link.tls(Tls::from_files(ca, certificate, key)?);
        }
        Ok(Some(Config::new(name, link).leave_at_shutdown()))
    }

    /// Returns the location of the store, unless it could contain a password.
    pub fn printable_store(&self) -> String {
        let text = self.store.display().to_string();
        let is_sqlite = text.starts_with("sqlite:") || Path::new(&self.store).is_file();
        // A password comes before `@`, or after `password=`.
        if !is_sqlite && text.contains(['@', '=']) {
            return "the database".to_owned();
        }
        text
    }
}
