//! Looks at a store from a shell, and has the functions of `zctor_durable::postgres`.

mod text;

use std::env;
use std::error::Error;
use std::ffi::{OsStr, OsString};
use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;
use std::time::UNIX_EPOCH;

use zctor::System;
use zctor_durable::{postgres, read_causes, read_failing_jobs, read_key};

const USAGE: &str = "\
Shows what a store of durable actors holds, and prepares one in PostgreSQL.

Usage:
  zctor-durable key [--json] ENUM KEY [STORE]
      Shows the owner, the state, the waiting work and the dead letters of one key.

  zctor-durable dead-letters [--json] [STORE]
      Shows the dead letters, grouped by their causes.

  zctor-durable failing-jobs [--json] [STORE]
      Shows the jobs that have failed and will be tried again, grouped by their causes.

      STORE is a SQLite file or a URL (default: the variable DATABASE_URL). These commands
      only read, so the service can keep running. They print customers' data.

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
    let mut arguments: Vec<OsString> = env::args_os().skip(1).collect();
    let is_report = arguments
        .first()
        .is_some_and(|word| word == "key" || word == "dead-letters" || word == "failing-jobs");
    let is_json = is_report && arguments.extract_if(.., |word| word == "--json").count() > 0;
    let words: Vec<_> = arguments.iter().map(|word| word.to_str()).collect();
    let has = |flags: [&str; 2]| flags.iter().any(|flag| words.contains(&Some(flag)));
    let store = |at: usize| {
        (arguments.get(at).cloned())
            .or_else(|| env::var_os("DATABASE_URL").filter(|url| !url.is_empty()))
    };
    // No error repeats an argument, because it may be a URL with a password.
    let output = match words[..] {
        _ if has(["-h", "--help"]) || words == [Some("help")] => Ok(USAGE.to_owned()),
        _ if has(["-V", "--version"]) => {
            Ok(format!("zctor-durable {}\n", env!("CARGO_PKG_VERSION")))
        }
        // A key may begin with a minus.
        [Some("key"), Some(kind), Some(key)] | [Some("key"), Some(kind), Some(key), _]
            if !kind.starts_with('-') =>
        {
            match store(3) {
                Some(store) => show_key(&store, kind, key, is_json),
                None => {
                    return misuse("`key` needs a file or a URL after the key, or in DATABASE_URL");
                }
            }
        }
        _ if words.iter().flatten().any(|word| word.starts_with('-')) => {
            return misuse("unknown option");
        }
        [Some("key"), ..] => return misuse("`key` takes an enum, a key, and a file or a URL"),
        [Some(command @ ("dead-letters" | "failing-jobs")), ..] => {
            match store(1).filter(|_| words.len() <= 2) {
                Some(store) => show_causes(&store, command == "failing-jobs", is_json),
                None => {
                    return misuse(&format!(
                        "`{command}` needs one file or URL, or one in DATABASE_URL"
                    ));
                }
            }
        }
        [Some("schema")] => postgres::schema_sql("zctor").map_err(Into::into),
        [Some("schema"), Some(name)] => postgres::schema_sql(name).map_err(Into::into),
        [Some("schema"), ..] => return misuse("`schema` takes one name"),
        [Some("copy"), _] | [Some("copy"), _, _] => match store(2) {
            Some(url) => copy(&arguments[1], &url),
            None => return misuse("`copy` needs a URL after the file, or in DATABASE_URL"),
        },
        [Some("copy"), ..] => {
            return misuse("`copy` takes a file and a URL; put the URL in quotes");
        }
        _ => {
            return misuse(
                "the command must be `key`, `dead-letters`, `failing-jobs`, `schema` or `copy`",
            );
        }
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

fn show_key(store: &OsStr, kind: &str, key: &str, is_json: bool) -> Result<String, Box<dyn Error>> {
    let system = System::builder().workers(1).build()?;
    let report = read_key(&system, store, kind, key).wait()?;
    Ok(match is_json {
        true => text::join(vec![serde_json::to_string(&report)?]),
        false => text::of_key(&report),
    })
}

fn show_causes(store: &OsStr, of_jobs: bool, is_json: bool) -> Result<String, Box<dyn Error>> {
    let system = System::builder().workers(1).build()?;
    let report = match of_jobs {
        true => read_failing_jobs(&system, store).wait()?,
        false => read_causes(&system, store).wait()?,
    };
    Ok(match is_json {
        true => text::join(vec![serde_json::to_string(&report)?]),
        false => text::of_causes(
            &report,
            of_jobs,
            system
                .time()
                .duration_since(UNIX_EPOCH)?
                .as_millis()
                .try_into()?,
        ),
    })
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
