//! The check of a recorded history against a model of one key, which shares no code with the store.
//!
//! A line is a request, `CALLED METHOD KEY IF BODY`, and unless the outcome is unknown its response,
//! `RETURNED STATUS VERSION BODY`. Tabs separate the fields, and `IF` and the bodies may be empty.

use std::collections::BTreeMap;
use std::error::Error;
use std::io::BufRead;

use crate::linearizability::{self, Model, Operation};

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Register {
    version: u64,
    value: Option<String>,
}

enum Request {
    Get,
    Put(String),
    Post(String),
    Delete,
}

impl Model for Register {
    /// The request, and the version that it expects.
    type Input = (Request, Option<u64>);
    /// The status, the version and the body.
    type Output = (u16, u64, String);

    fn step(&mut self, (request, expected): &Self::Input) -> Self::Output {
        if expected.is_some_and(|it| it != self.version) {
            return (412, self.version, String::new());
        }
        match (request, &self.value) {
            (Request::Get, Some(value)) => return (200, self.version, value.clone()),
            (Request::Get, None) => return (404, self.version, String::new()),
            (Request::Put(body), _) => self.value = Some(body.clone()),
            (Request::Post(body), _) => self.value.get_or_insert_default().push_str(body),
            (Request::Delete, _) => self.value = None,
        }
        self.version += 1;
        (204, self.version, String::new())
    }
}

/// Checks each key, and returns the number of operations.
pub fn check(history: impl BufRead) -> Result<usize, Box<dyn Error>> {
    let lines = history.lines().collect::<Result<Vec<_>, _>>()?;
    let mut keys = BTreeMap::<_, Vec<_>>::new();
    for (index, line) in lines.iter().enumerate() {
        let (key, operation) =
            parse(line).ok_or_else(|| format!("line {} is not an operation", index + 1))?;
        keys.entry(key).or_default().push((index, operation));
    }
    for operations in keys.into_values() {
        let (indexes, operations): (Vec<_>, Vec<_>) = operations.into_iter().unzip();
        linearizability::check(Register::default(), &operations).map_err(|violation| {
            let index = indexes[violation.operation];
            format!("not linearizable at line {}: {:?}", index + 1, lines[index])
        })?;
    }
    Ok(lines.len())
}

fn parse(line: &str) -> Option<(&str, Operation<Register>)> {
    let fields: Vec<_> = line.split('\t').collect();
    let (&[called, method, key, expected, body], response) = fields.split_first_chunk()?;
    let request = match method {
        "GET" => Request::Get,
        "PUT" => Request::Put(body.to_owned()),
        "POST" => Request::Post(body.to_owned()),
        "DELETE" => Request::Delete,
        _ => return None,
    };
    let expected = match expected {
        "" => None,
        version => Some(version.parse().ok()?),
    };
    let called = called.parse().ok()?;
    let returned = match *response {
        [] => None,
        [time, status, version, body] => Some((
            time.parse().ok().filter(|time| *time >= called)?,
            (status.parse().ok()?, version.parse().ok()?, body.to_owned()),
        )),
        _ => return None,
    };
    let input = (request, expected);
    Some((
        key,
        Operation {
            input,
            called,
            returned,
        },
    ))
}
