//! An error offers its cause.

use std::error::Error;
use std::io;

#[test]
fn io_error_is_the_source() {
    let error = zctor_top::Error::from(io::Error::other("no terminal"));
    assert!(error.source().unwrap().is::<io::Error>());
}
