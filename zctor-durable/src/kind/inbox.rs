//! Puts stored messages into the mailboxes of their actors.

use zctor::extend;
use zctor::extend::guard::catch;
use zctor_keyed::Keyed;

use super::actor::DurableActor;
use super::ports;
use crate::engine::lanes::{Inbox, Ticket};
use crate::json;

pub(super) struct KeyedInbox<P: DurableActor> {
    pub(super) actors: Keyed<P>,
    pub(super) timer_rate: u32,
}

impl<P: DurableActor> Inbox for KeyedInbox<P> {
    fn deliver(&self, tickets: Vec<Ticket>) -> Result<(), String> {
        let Some(first) = tickets.first() else {
            return Ok(());
        };
        let find = || {
            json::decode_key::<P::Key>(&first.message.lane.to.key).map(|key| self.actors.get(key))
        };
        let actor = catch(find)
            .flatten()
            .inspect_err(|_| first.set_aside())
            .map_err(|error| format!("its key cannot be decoded: {error}"))?;
        for (position, ticket) in tickets.into_iter().enumerate() {
            let mut envelope = match ports::decode::<P>(&ticket.message.body, None) {
                Ok((envelope, _)) => envelope,
                Err(error) if position == 0 => {
                    ticket.set_aside();
                    return Err(error);
                }
                // It is the first one of the next run.
                Err(_) => break,
            };
            if let Some(attachment) = extend::attachment::<P>(&mut envelope) {
                *attachment = Some(Box::new(ticket));
            }
            // A message that is refused is dropped here, which is the user's code.
            if catch(|| extend::deliver(&actor, envelope)) != Ok(true) {
                break;
            }
        }
        Ok(())
    }

    fn timer_rate(&self) -> u32 {
        self.timer_rate
    }
}
