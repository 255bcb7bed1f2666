//! The error of a start offers its cause.

use std::error::Error;
use std::io;

use zctor::Failure;
use zctor_inspector::ServeError;

#[test]
fn io_error_is_the_source_and_is_shown_once() {
    let cause = || io::Error::other("no port");
    let address = ([127, 0, 0, 1], 7070).into();
    for error in [
        ServeError::InvalidAddress(cause()),
        ServeError::Bind(address, cause()),
        ServeError::Thread(cause()),
    ] {
        assert!(error.source().unwrap().is::<io::Error>());
        let text = error.to_string();
        assert_eq!(format!("{:?}", Failure::from(error)), text);
    }
}
