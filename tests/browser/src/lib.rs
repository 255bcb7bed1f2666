//! Whole programs, whose output and exit `programs.test.mjs` checks in Node.js, and the page of `events.test.mjs`.

#![forbid(unsafe_code)]

mod events;

use std::time::Duration;

use wasm_bindgen::prelude::wasm_bindgen;
use zctor::prelude::*;

#[actor]
enum Parser {
    Parse(&'static str),
    ParseLater(&'static str),
    Remind,
    #[reply(())]
    Rest,
}

struct ParserState;

#[handlers]
impl ParserActor for ParserState {
    fn parse(&mut self, text: &'static str) {
        text.parse::<u8>().unwrap();
    }
    fn parse_later(&mut self, text: &'static str, ctx: &mut Context<Parser>) {
        ctx.spawn(async move {
            text.parse::<u8>().unwrap();
        });
    }
    async fn rest(&mut self, ctx: &mut Context<Parser>) {
        ctx.system().sleep(Duration::from_millis(20)).await;
    }
    fn remind(&mut self, ctx: &mut Context<Parser>) {
        ctx.send_after(Duration::from_secs(3600), Parser::Remind);
    }
}

#[wasm_bindgen]
pub async fn panic_in_a_handler() {
    let system = System::new().unwrap();
    let parser = Parser::spawn(&system, ParserState);
    parser.parse("many").unwrap();
    parser.stopped().await;
}

#[wasm_bindgen]
pub async fn panic_in_background_work() {
    let system = System::new().unwrap();
    let parser = Parser::spawn(&system, ParserState);
    parser.parse_later("many").unwrap();
    parser.stopped().await;
}

#[wasm_bindgen]
pub async fn shut_down_with_a_timer() {
    let system = System::new().unwrap();
    let parser = Parser::spawn(&system, ParserState);
    parser.remind().unwrap();
    system.sleep(Duration::from_millis(20)).await;
    system.shutdown().await.unwrap();
}

#[wasm_bindgen]
pub async fn finish_before_timeouts() {
    let (system, hour) = (System::new().unwrap(), Duration::from_secs(3600));
    let parser = Parser::spawn(&system, ParserState);
    let answer = system.timeout(hour, parser.rest().timeout(hour));
    answer.await.unwrap().unwrap();
    std::mem::forget((system, parser));
}
