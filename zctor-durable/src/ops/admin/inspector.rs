//! Answers the requests of the inspector's pages.

use std::sync::Arc;

use serde_json::{Value, json};
use zctor::System;
use zctor_health::stores::{self, Answer, Refusal, Request};

use super::actions::Admin;
use super::{causes, failing, key};
use crate::base::error::{ErrorKind, StoreError};

/// Shows a store in the inspector until its system ends.
pub(crate) fn register(admin: &Admin) {
    let store: Arc<dyn stores::Store> = Arc::new(admin.clone());
    stores::register(&store);
    admin.engine.system.spawn(async move {
        let _store = store;
        std::future::pending::<()>().await;
    });
}

impl stores::Store for Admin {
    fn kinds(&self) -> Vec<String> {
        let (mut kinds, own) = (self.kinds(), self.parts.traffic.all());
        kinds.extend(
            self.parts
                .surveyor
                .survey()
                .kinds
                .iter()
                .map(|kind| Arc::clone(&kind.kind)),
        );
        kinds.retain(|kind| !own.get(kind).is_some_and(|traffic| traffic.is_worker));
        kinds.iter().map(|kind| kind.to_string()).collect()
    }

    fn answer(&self, request: Request) -> Answer {
        let (admin, engine) = (self.clone(), Arc::clone(&self.engine));
        Box::pin(async move {
            let result = if matches!(request, Request::Key { .. } | Request::Causes { .. }) {
                answer(&admin, request).await
            } else {
                // In a task, so that a change is completed and logged even if the browser goes away.
                let change = async move { answer(&admin, request).await };
                engine.detach(change).await
            };
            match result {
                Ok(value) => Ok(value.to_string()),
                Err(error) if error.kind() == ErrorKind::InvalidInput => {
                    Err(Refusal::Invalid(error.to_string()))
                }
                Err(error) => Err(Refusal::Unavailable(error.to_string())),
            }
        })
    }

    fn belongs_to(&self, system: &System) -> bool {
        self.engine.system.is_same(system) && !self.engine.is_closed()
    }
}

async fn answer(admin: &Admin, request: Request) -> Result<Value, StoreError> {
    Ok(match request {
        Request::Key {
            kind,
            key,
            with_data,
        } => json!(admin.inspect(&key::typed(&kind, &key)?, with_data).await?),
        Request::Causes { with_data } => {
            let mut answer = json!(causes::read(admin.lookup(), with_data).await?);
            answer["failing_jobs"] = json!(failing::read(admin.lookup(), with_data).await?);
            answer
        }
        Request::Retry(id) => json!({"done": admin.retry(&id).await?}),
        Request::Discard(id) => json!({"done": admin.discard(&id).await?}),
        Request::RetryCause(id) if id.starts_with(causes::OF_JOBS) => {
            json!({"retried": admin.retry_failing_jobs(&id).await?})
        }
        Request::RetryCause(id) => json!({"retried": admin.retry_cause(&id).await?}),
        Request::AcknowledgeLoss => json!({"done": acknowledge_loss(admin).await?}),
    })
}

async fn acknowledge_loss(Admin { engine, parts, .. }: &Admin) -> Result<bool, StoreError> {
    let was_reported = engine
        .meters
        .loss()
        .or(parts.surveyor.survey().loss)
        .is_some();
    if was_reported {
        if let Some(database) = engine.backend.diagnosis() {
            database.record_loss(None).await?;
        }
        engine.meters.set_loss(None);
        parts.surveyor.request();
        engine.warn(format_args!(
            "an operator has seen that commits may have been lost"
        ));
    }
    Ok(was_reported)
}
