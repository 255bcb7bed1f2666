//! Whole programs, whose output and exit `programs.test.mjs` checks in Node.js.

#![forbid(unsafe_code)]

use std::time::Duration;

use wasm_bindgen::prelude::wasm_bindgen;
use zctor::prelude::*;

#[actor]
enum Parser {
    Parse(&'static str),
    Remind,
}

struct ParserState;

#[handlers]
impl ParserActor for ParserState {
    fn parse(&mut self, text: &'static str) {
        text.parse::<u8>().unwrap();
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
pub async fn shut_down_with_a_timer() {
    let system = System::new().unwrap();
    let parser = Parser::spawn(&system, ParserState);
    parser.remind().unwrap();
    system.sleep(Duration::from_millis(20)).await;
    system.shutdown().await.unwrap();
}
