//! [`Machine`]: applies entries, and answers queries.

use std::io;
use std::time::SystemTime;

use super::application::{Application, Decoders, Input, Loader, Stamp};
use super::changes::{Changes, Publisher};
use super::format::{
    Commands, Entry, Message, Operation, Outcome, Response, SessionId, decode, encode, from_nanos,
};
use super::gate::Gate;
use super::halt::{Halt, HaltKind};
use super::image::{self, Capture, Header};
use super::sessions::Sessions;

pub(crate) struct Machine {
    application: Box<dyn Application>,
    gate: Gate,
    sessions: Sessions,
    /// The latest time of any entry.
    nanos: u64,
    changes: Publisher,
    /// Set once an entry has failed. The state may be half changed, so it is never used again.
    halt: Option<Halt>,
}

impl Machine {
    pub(crate) fn new(application: Box<dyn Application>, decoders: Decoders) -> Machine {
        Machine {
            application,
            gate: Gate(decoders),
            sessions: Sessions::default(),
            nanos: 0,
            changes: Publisher::default(),
            halt: None,
        }
    }

    pub(crate) fn gate(&self) -> Gate {
        self.gate.clone()
    }

    pub(crate) fn changes(&self) -> Changes {
        self.changes.subscribe()
    }

    /// Applies a committed entry, and returns the response for its client.
    pub(crate) fn apply(&mut self, index: u64, payload: &[u8]) -> Result<Vec<u8>, Halt> {
        self.check_running()?;
        match self.apply_entry(index, payload) {
            Ok(response) => Ok(encode(&response)),
            Err((kind, detail)) => Err(self
                .halt
                .insert(Halt {
                    index,
                    kind,
                    detail,
                })
                .clone()),
        }
    }

    fn check_running(&self) -> Result<(), Halt> {
        self.halt.clone().map_or(Ok(()), Err)
    }

    fn apply_entry(&mut self, index: u64, payload: &[u8]) -> Result<Response, (HaltKind, String)> {
        let entry: Entry = decode(payload).map_err(|error| (HaltKind::Undecodable, error))?;
        self.nanos = self.nanos.max(entry.nanos);
        let response = match entry.operation {
            Operation::Open => {
                let id = SessionId(index, entry.seed);
                self.sessions.open(id, index, self.nanos);
                Response::Opened(id)
            }
            Operation::Close(id) => {
                self.sessions.close(id);
                Response::Closed
            }
            Operation::Commands(commands) => self.apply_commands(index, entry.seed, commands)?,
        };
        self.sessions.expire(self.nanos);
        Ok(response)
    }

    fn apply_commands(
        &mut self,
        index: u64,
        seed: u64,
        commands: Commands,
    ) -> Result<Response, (HaltKind, String)> {
        let Commands {
            session,
            first,
            received,
            messages,
        } = commands;
        let next = match self.sessions.resume(session, received, index, self.nanos) {
            None => return Ok(Response::Expired),
            Some(next) if next < first => return Ok(Response::Gap),
            Some(next) => next,
        };
        let (time, end) = (from_nanos(self.nanos), first + messages.len() as u64);
        for (number, message) in (first..end).zip(messages) {
            if number < next {
                continue;
            }
            let stamp = Stamp {
                entry: Some(index),
                time,
                seed: seed.wrapping_add(number),
            };
            let outcome = match message {
                Message::Encoded(bytes) => self.application.command(&bytes, stamp)?,
                Message::Withdrawn => Outcome::Done,
                Message::Undecodable(reason) => Outcome::Encoding(reason),
            };
            self.sessions.record(session, outcome);
        }
        if next < end {
            self.changes.publish(index);
        }
        let kept = (first..end).map(|number| self.sessions.outcome(session, number).cloned());
        Ok(Response::of(
            kept.map(|it| it.unwrap_or(Outcome::Forgotten)),
        ))
    }

    /// Answers a request of queries from the present state.
    pub(crate) fn query(&mut self, request: &[u8], now: SystemTime, seed: u64) -> Vec<u8> {
        let messages: Vec<Message> = match self.gate.open(request) {
            _ if self.halt.is_some() => return encode(&Response::Halted),
            Ok(messages) => messages,
            Err(refusal) => return encode(&refusal),
        };
        let time = now.max(from_nanos(self.nanos));
        let outcomes = (0..).zip(messages).map(|(place, message)| {
            let (entry, seed) = (None, seed.wrapping_add(place));
            match message {
                Message::Encoded(bytes) => {
                    self.application.query(&bytes, Stamp { entry, time, seed })
                }
                Message::Withdrawn | Message::Undecodable(_) => Outcome::Done,
            }
        });
        encode(&Response::of(outcomes))
    }

    /// Takes the data for a snapshot.
    pub(crate) fn capture(&self) -> io::Result<Capture> {
        self.check_running().map_err(io::Error::other)?;
        Ok(Capture {
            state: self.application.save()?,
            header: self.header(),
        })
    }

    /// Like [`capture`](Machine::capture), but moves the state instead of copying it.
    pub(crate) fn into_capture(self) -> io::Result<Capture> {
        self.check_running().map_err(io::Error::other)?;
        Ok(Capture {
            header: self.header(),
            state: self.application.into_saver()?,
        })
    }

    fn header(&self) -> Header {
        Header {
            protocol: self.gate.0.protocol.clone(),
            nanos: self.nanos,
            changed: self.changes.index(),
            sessions: self.sessions.to_list(),
        }
    }

    /// Returns the loader of a second machine, whose changes no subscriber sees.
    pub(crate) fn loader(&self) -> Loader<Machine> {
        let (load, gate) = (self.application.loader(), self.gate());
        Box::new(move |snapshot| {
            let header = image::read_header(snapshot, &gate.0.protocol)?;
            let mut machine = Machine::new(load(snapshot)?, gate.0);
            machine.nanos = header.nanos;
            machine.sessions = Sessions::from_list(header.sessions);
            machine.changes.publish(header.changed);
            Ok(machine)
        })
    }

    /// Replaces the state and the sessions. After an error both are unchanged.
    pub(crate) fn restore(&mut self, snapshot: &mut dyn Input) -> io::Result<()> {
        let header = image::read_header(snapshot, &self.gate.0.protocol)?;
        self.application.load(snapshot)?;
        self.nanos = header.nanos;
        self.sessions = Sessions::from_list(header.sessions);
        self.changes.publish(header.changed);
        Ok(())
    }
}
