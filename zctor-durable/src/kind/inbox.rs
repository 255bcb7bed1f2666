//! Puts stored messages and the attempts of calls into the mailboxes of their actors.

use zctor::extend::guard::catch;
use zctor::extend::remote::Actor;
use zctor::extend::{self, RouteError};
use zctor_keyed::Keyed;

use super::actor::DurableActor;
use super::input::Input;
use super::ports;
use crate::engine::call::{Attempt, Inbox, Miss};
use crate::engine::lanes::Ticket;
use crate::json;

pub(super) struct KeyedInbox<P: DurableActor> {
    pub(super) actors: Keyed<P>,
    pub(super) timer_rate: u32,
}

impl<P: DurableActor> KeyedInbox<P> {
    fn find(&self, key: &str) -> Result<P::Handle, String> {
        let find = || json::decode_key::<P::Key>(key).map(|key| self.actors.get(key));
        let found = catch(find).flatten();
        found.map_err(|error| format!("its key cannot be decoded: {error}"))
    }
}

impl<P: DurableActor> Inbox for KeyedInbox<P> {
    fn deliver(&self, tickets: Vec<Ticket>) -> Result<(), String> {
        let Some(first) = tickets.first() else {
            return Ok(());
        };
        let found = self.find(&first.message.lane.to.key);
        let actor = found.inspect_err(|_| first.set_aside())?;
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
            Input::Stored(ticket).attach::<P>(&mut envelope);
            // A message that is refused is dropped here, which is the user's code.
            if catch(|| extend::deliver(&actor, envelope)) != Ok(true) {
                break;
            }
        }
        Ok(())
    }

    fn attempt(&self, key: &str, attempt: Attempt, receiver: Option<&str>) {
        let decode = match receiver {
            Some(_) => ports::decode_forwarded::<P>,
            None => ports::decode::<P>,
        };
        let decoded = self.find(key).and_then(|actor| {
            let (envelope, take_reply) = decode(&attempt.body, Some(Actor::of(&actor)))?;
            Ok((actor, envelope, take_reply))
        });
        match decoded {
            Ok((actor, mut envelope, take_reply)) => {
                Input::Routed(attempt, take_reply).attach::<P>(&mut envelope);
                // If the message is refused, the drop of the attempt tells its caller.
                let _ = catch(|| extend::deliver(&actor, envelope));
            }
            Err(error) => {
                if let Some(caller) = attempt.caller {
                    caller.settle(Err(unreadable(&error, receiver)));
                }
            }
        }
    }

    fn timer_rate(&self) -> u32 {
        self.timer_rate
    }
}

fn unreadable(error: &str, receiver: Option<&str>) -> Miss {
    match receiver {
        // After an upgrade, the next owner can read it.
        Some(name) => Miss::Retryable(format!(
            "its key is on the node `{name}`, whose version cannot read it: {error}"
        )),
        None => Miss::Final(RouteError::MessageEncoding(format!(
            "the message cannot be decoded: {error}"
        ))),
    }
}
