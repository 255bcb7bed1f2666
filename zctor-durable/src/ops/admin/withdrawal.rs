//! The writes that end a request without its handler, for repairs, purges, retirements and cancellations.

use std::sync::Arc;

use zctor::extend::guard::plain;

use super::report::Locator;
use crate::backend::jobs::change::{Action, Answers, Condition, IfClaimed, JobChange};
use crate::backend::lookup::Listed;
use crate::backend::records::{Address, Message, Write};
use crate::base::error::StoreError;
use crate::engine::shared::Engine;
use crate::format::body::Body;
use crate::ops::parts::Parts;
use crate::work::delivery::unreadable::Record;

pub(crate) fn withdraw(
    job: &Message,
    if_claimed: IfClaimed,
    answers: Option<Answers>,
) -> Arc<JobChange> {
    let answers = answers.map(Box::new);
    JobChange::new(
        job.message_key(),
        Condition::Always,
        Action::Withdraw {
            if_claimed,
            answers,
        },
    )
}

/// Returns the write that deletes the dead letter of a job, or None if the job cannot become one.
///
/// Together with a withdrawal, it removes a job that another node gives up or retries meanwhile, because a commit
/// first locks the job, then deletes the letter, and then withdraws the job.
pub(crate) fn delete_letter(job: &Message) -> Option<Write> {
    let is_detached = Body::parse(&job.body).header.asker.is_none();
    is_detached.then_some(Write::Dead(job.id, None))
}

/// Returns the message with its whole body, if that is needed for an answer.
pub(crate) async fn answerable(engine: &Engine, row: &Listed) -> Result<Message, StoreError> {
    if !row.is_whole()
        && Body::parse(&row.message.body).header.asker.is_some()
        && let Some(whole) = Locator::of(row).find(&*engine.backend).await?
    {
        return Ok(whole.message);
    }
    Ok(row.message.clone())
}

/// Returns the answer `GaveUp`, or None for a message that wants no answer.
pub(crate) fn answer(engine: &Engine, request: &Message, reason: &str) -> Option<Message> {
    let body = Body::parse(&request.body);
    let asker = body.header.asker.as_ref()?;
    let receiver = &request.lane.to;
    let error = format!(
        "`{}` of {receiver} has given up: {reason}",
        plain(body.variant())
    );
    let mut filled = body.fill(Err(&error))?;
    engine.traces.pass_on(body.message, &mut filled);
    let to = Address::new(&*asker.kind, &*asker.key);
    Some(Message::tell(
        receiver,
        to,
        engine.tell_id(),
        Body::answer(request.id, &filled),
    ))
}

/// Returns the write that stores the [`answer`].
pub(crate) fn gave_up(engine: &Engine, request: &Message, reason: &str) -> Option<Write> {
    let answer = answer(engine, request, reason)?;
    Some(Write::Message(answer.message_key(), Some(answer)))
}

/// Removes a message from this node's health report.
pub(crate) fn forget(parts: &Parts, message: &Message) {
    parts.delivery.retries.forget(message);
    parts
        .delivery
        .unreadable
        .clear(&message.lane.to, Record::Message);
}
