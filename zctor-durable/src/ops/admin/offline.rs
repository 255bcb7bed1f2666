//! Reads a store without joining it, for the program `zctor-durable`.

use std::collections::BTreeSet;
use std::ffi::OsStr;

use zctor::System;

use super::report::{DeadLetterCauses, KeyReport};
use super::{causes, failing, key};
use crate::backend::location::Location;
use crate::backend::lookup::Lookup;
use crate::backend::postgres::Postgres;
use crate::backend::sqlite::Sqlite;
use crate::base::error::{Pending, StoreError};
use crate::engine::clock::wall_time;

/// Returns the report of a key. It blocks while it opens a file.
pub fn read_key(system: &System, location: &OsStr, kind: &str, key: &str) -> Pending<KeyReport> {
    let owned = system.unowned();
    let location = Location::parse(location);
    let key = key::typed(kind, key);
    Pending::named(system, "reading the key".to_owned(), async move {
        let store = open(&owned, location?).await?;
        key::read(&*store, &key?, BTreeSet::new(), wall_time(&owned), true).await
    })
}

/// Returns the causes of the dead letters. It blocks while it opens a file.
pub fn read_causes(system: &System, location: &OsStr) -> Pending<DeadLetterCauses> {
    let (owned, location) = (system.unowned(), Location::parse(location));
    Pending::named(system, "listing dead letters".to_owned(), async move {
        causes::read(&*open(&owned, location?).await?, true).await
    })
}

/// Returns the causes of the failing jobs. It blocks while it opens a file.
pub fn read_failing_jobs(system: &System, location: &OsStr) -> Pending<DeadLetterCauses> {
    let (owned, location) = (system.unowned(), Location::parse(location));
    Pending::named(system, "listing failing jobs".to_owned(), async move {
        failing::read(&*open(&owned, location?).await?, true).await
    })
}

async fn open(system: &System, location: Location) -> Result<Box<dyn Lookup>, StoreError> {
    Ok(match location {
        Location::File(path) => Box::new(Sqlite::for_lookups(system.clone(), &path)?),
        Location::Postgres(target) => Box::new(Postgres::for_lookups(system, target).await?),
    })
}
