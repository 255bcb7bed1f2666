//! A small system with an inspector, and the app on a terminal in memory.

use std::time::{Duration, Instant};
use std::{fmt, thread};

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::crossterm::event::KeyCode;
use ratatui::style::Color;
use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::{Builder, Inspector};
use zctor_top::{App, Client};

/// Escape sequences of 7 and 8 bits, a bell, a carriage return, and a change of direction.
pub const UNPRINTABLE: &str = "a\x1b[1mb\u{9b}0mc\x07d\re\u{202e}f";
pub const PRINTED: &str = "a�[1mb�0mc�d e�f";

#[actor]
pub enum Bank {
    #[reply(())]
    Note(String),
    #[reply(())]
    Charge,
    Crash(String),
    Hang,
}

#[derive(Default)]
pub struct Vault(String);

impl fmt::Debug for Vault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Vault\nnote: {}", self.0)
    }
}

#[handlers(inspect)]
impl BankActor for Vault {
    fn note(&mut self, value: String) {
        self.0 = value;
    }
    fn charge(&self) {}
    fn crash(&self, value: String) {
        panic!("{value}");
    }
    async fn hang(&mut self) {
        std::future::pending::<()>().await;
    }
}

#[actor]
pub enum Till {
    Sell,
}

struct Register(BankHandle);

#[handlers]
impl TillActor for Register {
    async fn sell(&mut self) {
        let _ = self.0.charge().await;
    }
}

#[supervisor(max_restarts = 100)]
pub enum Shop {
    #[child(shutdown = brutal)]
    Bank(Bank),
    #[child(shutdown = brutal)]
    Till(Till),
}

struct Premises;

impl ShopChildren for Premises {
    fn bank(&mut self, _: &ShopHandle) -> Child<Bank> {
        Bank::child(Vault::default())
    }
    fn till(&mut self, shop: &ShopHandle) -> Child<Till> {
        Till::child(Register(shop.bank()))
    }
}

pub struct Program {
    pub shop: ShopHandle,
    pub inspector: Inspector,
    pub system: System,
}

impl Program {
    pub fn start() -> Program {
        Program::with(Metrics::Exact, Inspector::builder().controls(true))
    }

    pub fn with(metrics: Metrics, inspector: Builder) -> Program {
        let system = System::builder()
            .name("market")
            .quiet()
            .workers(2)
            .metrics(metrics)
            .build()
            .unwrap();
        let shop = Shop::start(&system, Premises).wait().unwrap();
        let inspector = inspector
            .interval(Duration::from_millis(100))
            .serve(&system, "127.0.0.1:0")
            .unwrap();
        Program {
            shop,
            inspector,
            system,
        }
    }

    pub fn address(&self) -> String {
        self.inspector.address().to_string()
    }

    pub fn top(&self) -> Top {
        let mut top = Top {
            app: App::default(),
            client: Client::new(&self.address(), None).unwrap(),
            size: (120, 50),
        };
        top.wait_for("▾ Shop");
        top
    }
}

pub struct Top {
    pub app: App,
    pub client: Client,
    pub size: (u16, u16),
}

impl Top {
    /// Draws the window, and returns its lines with single blanks between the words.
    pub fn screen(&mut self) -> String {
        let mut terminal = Terminal::new(TestBackend::new(self.size.0, self.size.1)).unwrap();
        terminal.draw(|frame| self.app.draw(frame)).unwrap();
        let mut screen = String::new();
        for row in terminal
            .backend()
            .buffer()
            .content
            .chunks(self.size.0.max(1).into())
        {
            let line: String = row.iter().map(|cell| cell.symbol()).collect();
            assert!(!line.contains(char::is_control), "{line:?}");
            screen += &(line.split_whitespace().collect::<Vec<_>>().join(" ") + "\n");
        }
        screen
    }

    pub fn color_at(&mut self, column: u16, row: u16) -> Color {
        let mut terminal = Terminal::new(TestBackend::new(self.size.0, self.size.1)).unwrap();
        terminal.draw(|frame| self.app.draw(frame)).unwrap();
        terminal.backend().buffer()[(column, row)].fg
    }

    pub fn press(&mut self, key: KeyCode) -> String {
        self.app.key(key.into());
        self.screen()
    }

    /// Types characters; a line break is Enter.
    pub fn keys(&mut self, keys: &str) -> String {
        for key in keys.chars() {
            self.press(if key == '\n' {
                KeyCode::Enter
            } else {
                KeyCode::Char(key)
            });
        }
        self.screen()
    }

    pub fn refresh(&mut self) -> String {
        let update = self.app.request().fetch(&self.client);
        self.app.apply(update);
        self.screen()
    }

    #[track_caller]
    pub fn wait_for(&mut self, text: &str) -> String {
        self.repeat_until(text, || {})
    }

    #[track_caller]
    pub fn repeat_until(&mut self, text: &str, action: impl Fn()) -> String {
        let begun = Instant::now();
        loop {
            action();
            let screen = self.refresh();
            if screen.contains(text) {
                return screen;
            }
            assert!(
                begun.elapsed() < Duration::from_secs(60),
                "no {text:?} in\n{screen}"
            );
            thread::sleep(Duration::from_millis(50));
        }
    }
}

#[track_caller]
pub fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in\n{text}");
    }
}
