//! The routes, and the responses for errors.

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use zctor::AskError;
use zctor::sending::Nested;

use crate::AppHandle;
use crate::provider::Declined;

pub fn router(app: AppHandle) -> Router {
    Router::new()
        .route("/charge/{currency}/{cents}", post(charge))
        .route("/refund/{receipt}", post(refund))
        .with_state(app)
}

async fn charge(
    State(app): State<AppHandle>,
    Path((currency, cents)): Path<(String, u64)>,
) -> Result<String, ApiError> {
    let cents = app.rates().in_euros(currency, cents).await?;
    let cents = cents.ok_or(ApiError::UnknownCurrency)?;
    let gateway = app.gateways().least_loaded();
    let receipt = gateway.charge(cents).await.nested()??;
    Ok(format!("receipt {receipt}\n"))
}

async fn refund(State(app): State<AppHandle>, Path(receipt): Path<u64>) -> Result<(), ApiError> {
    let gateway = app.gateways().least_loaded();
    Ok(gateway.refund(receipt).await.nested()??)
}

enum ApiError {
    UnknownCurrency,
    Declined(Declined),
    Ask(AskError),
}

impl From<Declined> for ApiError {
    fn from(error: Declined) -> ApiError {
        ApiError::Declined(error)
    }
}

impl From<AskError> for ApiError {
    fn from(error: AskError) -> ApiError {
        ApiError::Ask(error)
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        match self {
            ApiError::UnknownCurrency => {
                (StatusCode::NOT_FOUND, "unknown currency\n").into_response()
            }
            ApiError::Declined(why) => {
                (StatusCode::PAYMENT_REQUIRED, format!("{why}\n")).into_response()
            }
            // The error's message names your actors, so the client gets only a status.
            ApiError::Ask(error) => {
                eprintln!("a request has failed: {error:?}");
                let status = StatusCode::from_u16(error.http_status());
                let after = error
                    .retry_after()
                    .filter(|_| !error.may_have_been_handled());
                let after = after.map(|after| [(header::RETRY_AFTER, after.as_secs() + 1)]);
                (
                    status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
                    after,
                    (),
                )
                    .into_response()
            }
        }
    }
}
