//! The command line of `zctor-top`.

#![forbid(unsafe_code)]

use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;

use clap::Parser;
use zctor_top::{App, Client, Error};

/// Shows the actors of a program that runs zctor's inspector. Press ? for the keys.
#[derive(Parser)]
#[command(version)]
struct Options {
    /// The inspector's address: HOST:PORT, or the URL of its page
    #[arg(default_value = "127.0.0.1:7070")]
    address: String,
    /// The inspector's token. Prefer the environment variable ZCTOR_TOKEN, because other users can
    /// see arguments in the process list
    #[arg(long)]
    token: Option<String>,
    /// Print the current state of the system as plain text, and exit
    #[arg(long)]
    once: bool,
    /// Show the actor with this id
    #[arg(long, value_name = "ID", conflicts_with = "search")]
    actor: Option<u64>,
    /// Show only the rows that contain this text
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
}

fn main() -> ExitCode {
    match run(Options::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        // A reader such as `head` has enough.
        Err(Error::Io(error)) if error.kind() == io::ErrorKind::BrokenPipe => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(io::stderr(), "zctor-top: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run(options: Options) -> Result<(), Error> {
    let token = options.token.or_else(|| std::env::var("ZCTOR_TOKEN").ok());
    let client = Client::new(&options.address, token.as_deref())?;
    if !options.once && !io::stdout().is_terminal() {
        return Err(Error::NoTerminal);
    }
    let mut app = App::default();
    app.search(options.search.unwrap_or_default());
    if let Some(id) = options.actor {
        app.open_actor(id);
    }
    // Before the window opens, so that a wrong address, token or id is an ordinary error.
    let update = app.request().fetch(&client)?.complete()?;
    app.apply(Ok(update));
    if options.once {
        Ok(io::stdout().write_all(app.plain_text().as_bytes())?)
    } else {
        zctor_top::run(app, client)
    }
}
