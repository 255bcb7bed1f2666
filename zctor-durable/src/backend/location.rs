//! [`Location`]: where a store is, from the text that people type or put into a variable.

use std::ffi::OsStr;
use std::path::PathBuf;

#[cfg(feature = "postgres")]
use super::postgres::Target;
use super::sqlite::location::path_of;
use crate::error::StoreError;

#[derive(Clone, Debug)]
pub(crate) enum Location {
    File(PathBuf),
    #[cfg(feature = "postgres")]
    Postgres(Target),
}

impl Location {
    pub(crate) fn parse(location: &OsStr) -> Result<Location, StoreError> {
        #[cfg(feature = "postgres")]
        if let Some(url) = location
            .to_str()
            .filter(|url| url.starts_with("postgres://"))
        {
            return Target::parse(url).map(Location::Postgres);
        }
        path_of(location).map(Location::File)
    }
}
