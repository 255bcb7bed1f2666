//! The HTTP status of each error.

use std::fmt::Debug;

use axum::http::StatusCode;
use zctor::AskError;
use zctor_durable::ErrorKind;

pub fn failure<E: Debug>(error: AskError<E>) -> (StatusCode, String) {
    let text = match &error {
        AskError::Failed(refusal) => format!("{refusal:?}\n"),
        error => format!("{error}\n"),
    };
    (status_of(ErrorKind::of(&error)), text)
}

pub fn status_of(kind: ErrorKind) -> StatusCode {
    match kind {
        ErrorKind::Declared => StatusCode::CONFLICT,
        ErrorKind::InvalidInput => StatusCode::BAD_REQUEST,
        ErrorKind::ReusedId | ErrorKind::Unstorable => StatusCode::UNPROCESSABLE_ENTITY,
        ErrorKind::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    }
}
