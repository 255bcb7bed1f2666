//! The functions of `zctor_durable::postgres`, for a shell.

use std::env;
use std::error::Error;
use std::ffi::{OsStr, OsString};
use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;

use zctor::System;
use zctor_durable::postgres;

const USAGE: &str = "\
Prepares a store of durable actors in PostgreSQL.

Usage:
  zctor-durable schema [NAME]
      Prints the SQL that creates a store in the schema NAME (default: zctor), or adds
      what a store of an earlier release lacks.

  zctor-durable copy FILE [URL]
      Copies the SQLite store FILE into an empty PostgreSQL store, in one transaction.
      Stop the service first. FILE is only read. Without URL, the variable DATABASE_URL
      is used, which keeps the password out of the list of processes.

Options:
  -h, --help       Prints this text
  -V, --version    Prints the version
";

fn main() -> ExitCode {
    let arguments: Vec<OsString> = env::args_os().skip(1).collect();
    let words: Vec<_> = arguments.iter().map(|word| word.to_str()).collect();
    let has = |flags: [&str; 2]| flags.iter().any(|flag| words.contains(&Some(flag)));
    // No error repeats an argument, because it may be a URL with a password.
    let output = match words[..] {
        _ if has(["-h", "--help"]) || words == [Some("help")] => Ok(USAGE.to_owned()),
        _ if has(["-V", "--version"]) => {
            Ok(format!("zctor-durable {}\n", env!("CARGO_PKG_VERSION")))
        }
        _ if words.iter().flatten().any(|word| word.starts_with('-')) => {
            return misuse("unknown option");
        }
        [Some("schema")] => postgres::schema_sql("zctor").map_err(Into::into),
        [Some("schema"), Some(name)] => postgres::schema_sql(name).map_err(Into::into),
        [Some("schema"), ..] => return misuse("`schema` takes one name"),
        [Some("copy"), _, _] => copy(&arguments[1], &arguments[2]),
        [Some("copy"), _] => match env::var_os("DATABASE_URL").filter(|url| !url.is_empty()) {
            Some(url) => copy(&arguments[1], &url),
            None => return misuse("`copy` needs a URL after the file, or in DATABASE_URL"),
        },
        [Some("copy"), ..] => {
            return misuse("`copy` takes a file and a URL; put the URL in quotes");
        }
        _ => return misuse("the command must be `schema` or `copy`"),
    };
    match output.and_then(|text| print(&text)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn misuse(problem: &str) -> ExitCode {
    eprint!("error: {problem}\n\n{USAGE}");
    ExitCode::from(2)
}

fn print(text: &str) -> Result<(), Box<dyn Error>> {
    let mut output = io::stdout();
    match output
        .write_all(text.as_bytes())
        .and_then(|()| output.flush())
    {
        // A reader such as `head` has seen enough.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        result => Ok(result?),
    }
}

fn copy(file: &OsStr, url: &OsStr) -> Result<String, Box<dyn Error>> {
    let system = System::builder().workers(1).build()?;
    let mut text = String::new();
    for (table, rows) in postgres::copy(&system, file, url).wait()? {
        text += &format!("{table:<18} {rows:>11}\n");
    }
    Ok(
        text + "Copied. Start the service with the URL as its store, and do not use the file again.\n"
    )
}
