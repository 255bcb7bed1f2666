//! A store in PostgreSQL, for any number of processes.

mod target;

pub(crate) use self::target::Target;
