//! Errors on their way out: through `?`, through a forwarding actor, and to an HTTP client.

use std::num::ParseIntError;
use std::time::Duration;

use zctor::Reply;
use zctor::prelude::*;
use zctor::sending::Nested;
use zctor::sim::Sim;

#[actor(mailbox = 1, overflow = reject)]
enum Parser {
    #[reply(u32, error = ParseIntError)]
    Parse(&'static str),
    #[reply(u32, error = ParseIntError, deferred)]
    Later(&'static str),
    #[reply(())]
    #[limit(1, per = "1h")]
    Rare,
    #[reply(())]
    Hang,
    #[reply(())]
    Crash,
}

struct ParserState;

#[handlers]
impl ParserActor for ParserState {
    fn parse(&self, text: &'static str) -> Result<u32, ParseIntError> {
        text.parse()
    }
    fn later(&self, text: &'static str, reply: Reply<u32, ParseIntError>) {
        reply.send_result(text.parse());
    }
    fn rare(&self) {}
    async fn hang(&self) {
        std::future::pending().await
    }
    fn crash(&self) -> zctor::Result<()> {
        Err("broken".into())
    }
}

#[derive(Debug, PartialEq)]
enum Refusal {
    NotANumber,
    Other(String),
}

impl From<ParseIntError> for Refusal {
    fn from(_: ParseIntError) -> Refusal {
        Refusal::NotANumber
    }
}

#[actor]
enum Front {
    #[reply(u32, error = Refusal, deferred)]
    Convert(&'static str),
    #[reply(u32, error = Refusal, deferred)]
    Describe(&'static str),
}

#[handlers]
impl FrontActor for ParserHandle {
    fn convert(&mut self, text: &'static str, reply: Reply<u32, Refusal>) {
        ParserHandle::parse(self, text).forward(reply);
    }
    fn describe(&mut self, text: &'static str, reply: Reply<u32, Refusal>) {
        let ask = ParserHandle::parse(self, text);
        ask.forward_with(reply, |error| Refusal::Other(error.to_string()));
    }
}

fn parser() -> (Sim, ParserHandle) {
    let sim = Sim::new(1);
    let parser = Parser::spawn(sim.system(), ParserState);
    (sim, parser)
}

#[test]
fn nested_separates_the_declared_error() {
    let (sim, parser) = parser();
    let parse = |text| sim.block_on(parser.parse(text)).unwrap().nested();
    assert!(matches!(parse("7"), Ok(Ok(7))));
    assert!(matches!(parse("x"), Ok(Err(_))));
    parser.stop();
    assert!(matches!(parse("7"), Err(AskError::Stopped { .. })));
}

#[test]
fn map_err_keeps_the_other_variants_with_their_text() {
    let (sim, parser) = parser();
    let error = |text| sim.block_on(parser.parse(text)).unwrap().unwrap_err();
    let converted = error("x").map_err(Refusal::from);
    assert!(matches!(converted, AskError::Failed(Refusal::NotANumber)));
    parser.stop();
    let stopped = error("7");
    assert_eq!(
        stopped.to_string(),
        stopped.map_err(Refusal::from).to_string()
    );
}

#[test]
fn reply_takes_a_result() {
    let (sim, parser) = parser();
    let later = |text| sim.block_on(parser.later(text)).unwrap();
    assert_eq!(later("7").unwrap(), 7);
    assert!(matches!(later("x"), Err(AskError::Failed(_))));
}

#[test]
fn forward_converts_the_declared_error() {
    let (sim, parser) = parser();
    let front = Front::spawn(sim.system(), parser.clone());
    assert_eq!(sim.block_on(front.convert("7")).unwrap().unwrap(), 7);
    let converted = sim.block_on(front.convert("x")).unwrap().unwrap_err();
    assert_eq!(converted.into_failed().unwrap(), Refusal::NotANumber);
    let described = sim.block_on(front.describe("x")).unwrap().unwrap_err();
    let text = "invalid digit found in string".to_owned();
    assert_eq!(described.into_failed().unwrap(), Refusal::Other(text));

    parser.stop();
    let stopped = sim.block_on(front.describe("7")).unwrap().unwrap_err();
    assert!(matches!(stopped, AskError::Stopped { .. }), "{stopped}");
}

#[test]
fn status_invites_a_retry_only_if_the_request_was_not_handled() {
    let (sim, parser) = parser();
    sim.block_on(parser.rare()).unwrap().unwrap();
    let limited = sim.block_on(parser.rare()).unwrap().unwrap_err();
    let crashed = sim.block_on(parser.crash()).unwrap().unwrap_err();
    let stopped = sim.block_on(parser.crash()).unwrap().unwrap_err();

    let parser = Parser::spawn(sim.system(), ParserState);
    let hang = || sim.block_on(parser.hang().timeout(Duration::from_secs(1)));
    let [begun, _queued, full] = [(); 3].map(|()| hang().unwrap().unwrap_err());

    let errors = [limited, crashed, stopped, begun, full];
    let statuses = errors.each_ref().map(AskError::http_status);
    assert_eq!(statuses, [429, 500, 503, 504, 503], "{errors:#?}");
}
