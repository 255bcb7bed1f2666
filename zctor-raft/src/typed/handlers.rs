//! Decodes messages, calls their handlers, and encodes the replies.

use std::io::{self, Cursor, Write};
use std::task::Poll;

use zctor::extend::Applier;
use zctor::extend::guard::{catch, dispose, plain};
use zctor::extend::remote::Actor;
use zctor::protocols::Kind;
use zctor::{HandledBy, System};
use zctor_cluster::Remote;
use zctor_codec::{HeldReply, Unchecked, checking};

use super::snapshot::Snapshot;
use super::spool::Spool;
use crate::machine::application::{Application, Decoders, Input, Loader, Saver, Stamp};
use crate::machine::format::{MAX_REPLY, Outcome};
use crate::machine::{HaltKind, Machine};

type Equal<S> = fn(&S, &S) -> bool;
type Failed = (HaltKind, String);

/// Returns the machine of a state. With `equal`, each command is applied to a copy too.
pub(super) fn machine<P, S>(
    system: &System,
    name: &str,
    state: S,
    equal: Option<Equal<S>>,
) -> Machine
where
    P: Remote + HandledBy<S>,
    S: Snapshot,
{
    let decoders = Decoders {
        vocabulary: || P::schema().vocabulary(),
        protocol: P::schema().name().to_owned(),
        message: |bytes| decode::<P>(bytes, None, false).map(dispose),
        state: |input| load::<S>(input).map(dispose),
    };
    let applier = Applier::<P>::new(system, name);
    Machine::new(
        Box::new(Handlers {
            applier,
            state,
            equal,
        }),
        decoders,
    )
}

struct Handlers<P: Remote, S> {
    applier: Applier<P>,
    state: S,
    equal: Option<Equal<S>>,
}

impl<P: Remote + HandledBy<S>, S: Snapshot> Handlers<P, S> {
    /// Decodes a committed command.
    fn decode(&self, message: &[u8]) -> Result<Decoded<P>, Failed> {
        decode(message, Some(self.applier.actor()), true)
            .map_err(|error| (HaltKind::Undecodable, error))
    }

    /// Copies the state through a snapshot, as another replica would get it. A clone would keep
    /// the order of a `HashMap`, and fields that are not saved.
    fn copy(&self, equal: Equal<S>) -> Result<S, Failed> {
        let problem = match to_bytes(&self.state).and_then(|bytes| load(&mut Cursor::new(bytes))) {
            Ok(copy) if catch(|| equal(&self.state, &copy)) == Ok(true) => return Ok(copy),
            Ok(_) => "the state differs after it is saved and loaded".to_owned(),
            Err(error) => format!("the state cannot be saved and loaded: {}", plain(&error)),
        };
        Err((HaltKind::Nondeterministic, problem))
    }
}

impl<P: Remote + HandledBy<S>, S: Snapshot> Application for Handlers<P, S> {
    fn command(&mut self, message: &[u8], stamp: Stamp) -> Result<Outcome, Failed> {
        let command = self.decode(message)?;
        self.applier.trace(&command.envelope, stamp.entry);
        let Some(equal) = self.equal else {
            return command.handle(&mut self.applier, &mut self.state, stamp);
        };
        let (name, mut copy) = (P::kind(&command.envelope).name(), self.copy(equal)?);
        let outcome = command.handle(&mut self.applier, &mut self.state, stamp)?;
        self.decode(message)?
            .handle(&mut self.applier.for_copy(), &mut copy, stamp)?;
        let state = &self.state;
        if catch(move || equal(state, &copy)) == Ok(true) {
            return Ok(outcome);
        }
        let problem = format!("`{name}` has made two equal states differ");
        Err((HaltKind::Nondeterministic, problem))
    }

    fn query(&mut self, message: &[u8], stamp: Stamp) -> Outcome {
        let query = match decode::<P>(message, Some(self.applier.actor()), false) {
            Ok(query) => query,
            Err(error) => {
                return Outcome::Encoding(format!("the replica cannot decode the query: {error}"));
            }
        };
        let kind = P::kind(&query.envelope);
        if !P::VARIANTS[kind.index()].is_query() {
            dispose(query);
            return Outcome::Encoding(format!(
                "`{}` is a command in the replica's version",
                kind.name()
            ));
        }
        self.applier.trace(&query.envelope, stamp.entry);
        // The next command reports a state that cannot be copied.
        let check = self
            .equal
            .and_then(|equal| Some((equal, self.copy(equal).ok()?)));
        // A query has only read the state, so the replica survives its panic.
        let handled = query.handle(&mut self.applier, &mut self.state, stamp);
        if let Some((equal, before)) = check {
            if catch(|| equal(&self.state, &before)) != Ok(true) {
                dispose(std::mem::replace(&mut self.state, before));
                let name = kind.name();
                return Outcome::Rejected(format!("the query `{name}` has changed the state"));
            }
            dispose(before);
        }
        handled.unwrap_or_else(|(_, problem)| Outcome::Rejected(problem))
    }

    fn save(&self) -> io::Result<Saver> {
        if let Some(fork) = fork(&self.state)? {
            return Ok(saver(fork));
        }
        if let Some(unchecked) = guarded("saving", || self.state.save_unchecked())? {
            return Ok(Box::new(|out: &mut dyn Write| {
                write_checked(unchecked, out)
            }));
        }
        let mut spool = Spool::default();
        guarded("saving", || self.state.save(&mut spool))?;
        Ok(Box::new(|out: &mut dyn Write| {
            spool.drain_to(out).map(|()| Vec::new())
        }))
    }

    fn into_saver(self: Box<Self>) -> io::Result<Saver> {
        // A state that has forks is saved only through them, as in `save`.
        let Some(fork) = fork(&self.state)? else {
            return Ok(saver(self.state));
        };
        dispose(self.state);
        Ok(saver(fork))
    }

    fn load(&mut self, input: &mut dyn Input) -> io::Result<()> {
        dispose(std::mem::replace(&mut self.state, load(input)?));
        Ok(())
    }

    fn loader(&self) -> Loader<Box<dyn Application>> {
        let applier = self.applier.for_copy();
        Box::new(|input| {
            Ok(Box::new(Handlers::<P, S> {
                applier,
                state: load(input)?,
                equal: None,
            }))
        })
    }
}

fn guarded<T>(action: &str, call: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    catch(call).map_err(|panic| io::Error::other(format!("{action} the state {panic}")))?
}

fn fork<S: Snapshot>(state: &S) -> io::Result<Option<S>> {
    guarded("forking", || Ok(state.fork()))
}

fn saver(state: impl Snapshot) -> Saver {
    Box::new(|out: &mut dyn Write| {
        guarded("saving", move || match state.save_unchecked()? {
            Some(unchecked) => {
                drop(state);
                write_checked(unchecked, out)
            }
            None => state.save(out).map(|()| Vec::new()),
        })
    })
}

/// Writes a state, and returns its seal. Commands do not wait while the state is read back.
fn write_checked(state: Unchecked, out: &mut dyn Write) -> io::Result<Vec<u8>> {
    out.write_all(state.bytes())?;
    state.seal().map_err(io::Error::other)
}

fn to_bytes(state: &impl Snapshot) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    guarded("saving", || state.save(&mut bytes))?;
    Ok(bytes)
}

fn load<S: Snapshot>(mut input: &mut dyn Input) -> io::Result<S> {
    guarded("loading", || S::load_seekable(&mut input))
}

struct Decoded<P: Remote> {
    envelope: P::Envelope,
    reply: Option<HeldReply>,
}

/// Decodes a message. Without an actor, its reply is discarded.
fn decode<P: Remote>(
    message: &[u8],
    actor: Option<Actor>,
    is_committed: bool,
) -> Result<Decoded<P>, String> {
    let (envelope, reply) = HeldReply::decode_message::<P>(message, actor, is_committed)?;
    Ok(Decoded { envelope, reply })
}

impl<P: Remote> Decoded<P> {
    fn handle<S>(
        self,
        applier: &mut Applier<P>,
        state: &mut S,
        stamp: Stamp,
    ) -> Result<Outcome, Failed>
    where
        P: HandledBy<S>,
    {
        let Decoded { envelope, reply } = self;
        let name = P::kind(&envelope).name();
        let call = || applier.call(state, envelope, stamp.time, stamp.seed);
        match catch(|| call().map_err(|failure| plain(&failure))) {
            Ok(Poll::Ready(Ok(()))) => Ok(reply.map_or(Outcome::Done, encode_reply)),
            Ok(Poll::Ready(Err(failure))) => Ok(Outcome::Rejected(failure)),
            Ok(Poll::Pending) => Err((
                HaltKind::Nondeterministic,
                format!("`{name}` awaits a future"),
            )),
            Err(panic) => Err((HaltKind::Panicked, format!("`{name}` {panic}"))),
        }
    }
}

fn encode_reply(mut reply: HeldReply) -> Outcome {
    let encode = move || {
        let mut bytes = Vec::new();
        let encoded = checking(|| reply.encode(&mut bytes));
        encoded.map(|()| bytes).map_err(|error| error.to_string())
    };
    let problem = match catch(encode).flatten() {
        Ok(bytes) if bytes.len() <= MAX_REPLY => return Outcome::Reply(bytes.into()),
        Ok(bytes) => format!("has {} bytes, and the limit is {MAX_REPLY}", bytes.len()),
        Err(error) => format!("cannot be encoded: {error}"),
    };
    Outcome::Encoding(format!("the message was handled, but its reply {problem}"))
}
