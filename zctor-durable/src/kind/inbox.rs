//! Puts stored messages and the attempts of calls into the mailboxes of their actors.

use zctor::extend;
use zctor::extend::guard::catch;
use zctor_keyed::Keyed;

use super::actor::DurableActor;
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

    fn attempt(&self, key: &str, attempt: Attempt, unreadable: &dyn Fn(String) -> Miss) {
        let decode = |actor| Ok((actor, ports::decode::<P>(&attempt.body, None)?.0));
        match (self.find(key).and_then(decode), attempt) {
            (Ok((actor, mut envelope)), attempt) => {
                if let Some(attachment) = extend::attachment::<P>(&mut envelope) {
                    *attachment = Some(Box::new(attempt));
                }
                // If the message is refused, the drop of the attempt tells its caller.
                let _ = catch(|| extend::deliver(&actor, envelope));
            }
            (
                Err(error),
                Attempt {
                    caller: Some(caller),
                    ..
                },
            ) => caller.settle(Err(unreadable(error))),
            (Err(_), _) => {}
        }
    }

    fn timer_rate(&self) -> u32 {
        self.timer_rate
    }
}
