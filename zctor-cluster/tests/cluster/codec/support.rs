//! Messages and replies from one version of an enum to another.

use std::any::Any;

use zctor::extend::{TypedPort, no_caller};
use zctor_cluster::Remote;
use zctor_codec::{PortSink, PortSource, ReplyCodec, Schema};

/// Keeps the codec of the last ask.
#[derive(Default)]
struct Ports(Option<Box<dyn Any>>);

impl Ports {
    fn codec<T: 'static, E: 'static>(self) -> ReplyCodec<T, E> {
        *self
            .0
            .expect("an ask")
            .downcast()
            .expect("the declared types")
    }
}

impl PortSink for Ports {
    fn take<T: TypedPort>(&mut self, _: T, codec: ReplyCodec<T::Reply, T::Error>) {
        self.0 = Some(Box::new(codec));
    }
}

impl PortSource for Ports {
    fn make<T: TypedPort>(&mut self, codec: ReplyCodec<T::Reply, T::Error>) -> T {
        self.0 = Some(Box::new(codec));
        no_caller()
    }
}

pub fn encode<P: Remote>(message: P) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    P::encode(&message.seal(), &mut bytes).map_err(|error| error.to_string())?;
    Ok(bytes)
}

pub fn decode<P: Remote>(bytes: &[u8]) -> Result<P, String> {
    let envelope = P::decode(bytes, &mut Ports::default());
    envelope.map(P::open).map_err(|error| error.to_string())
}

/// Returns the message as a node with the enum `To` receives it.
pub fn send<To: Remote>(message: impl Remote) -> Result<To, String> {
    decode(&encode(message)?)
}

/// Returns the `reply` of a node with the enum `To`, as the sender of `message` receives it.
pub fn ask<P: Remote, To: Remote, T: 'static, E: 'static>(
    message: P,
    reply: Result<impl Any, impl Any>,
) -> Result<Result<T, E>, String> {
    let (mut ours, mut theirs) = (Ports::default(), Ports::default());
    let (envelope, mut bytes) = (message.seal(), Vec::new());
    P::encode(&envelope, &mut bytes).unwrap();
    P::into_port(envelope, &mut ours);
    To::decode(&bytes, &mut theirs).unwrap();
    bytes.clear();
    (theirs.codec().encode)(reply.as_ref(), &mut bytes).map_err(|error| error.to_string())?;
    (ours.codec().decode)(&bytes).map_err(|error| error.to_string())
}

/// Returns the differences that a node with `Here` finds to one with `There`.
pub fn mismatch<Here: Remote, There: Remote>() -> Option<String> {
    let theirs = Schema::from_bytes(&There::schema().to_bytes()).unwrap();
    Here::schema()
        .check(&theirs)
        .err()
        .map(|error| error.to_string())
}

#[track_caller]
pub fn assert_fails<T>(result: Result<T, String>, part: &str) {
    let text = result.err().expect("an error");
    assert!(text.contains(part), "{text}");
}

/// A message of any type in the compact format.
#[zctor::actor(remote)]
#[derive(Debug, PartialEq)]
pub enum Short<T> {
    Put(T),
}

/// A message of any type in the evolvable format.
#[zctor::actor(remote, evolvable)]
#[derive(Debug, PartialEq)]
pub enum Named<T> {
    Put(T),
}
