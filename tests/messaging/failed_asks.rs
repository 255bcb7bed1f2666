//! Handlers that end with the error of an ask: the crash names the ask, the asked actor and the
//! text of the error.

use crate::executors;
use std::fmt;

use anyhow::Context as _;
use zctor::Ask;
use zctor::prelude::*;

#[derive(Debug)]
struct NoSuchName(&'static str);

impl fmt::Display for NoSuchName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "nobody is called {}", self.0)
    }
}

impl std::error::Error for NoSuchName {}

#[derive(Debug)]
struct Closed;

/// An error without `Debug`, so that no handler can end with it.
struct Secret;

#[actor]
enum Directory {
    #[reply(u32, error = NoSuchName)]
    Lookup(&'static str),
    #[reply(u32, error = Closed)]
    Visit,
    #[reply(u32, error = Secret)]
    Whisper,
}

struct Pages;

#[handlers]
impl DirectoryActor for Pages {
    fn lookup(&self, value: &'static str) -> Result<u32, NoSuchName> {
        Err(NoSuchName(value))
    }
    fn visit(&self) -> Result<u32, Closed> {
        Err(Closed)
    }
    fn whisper(&self) -> Result<u32, Secret> {
        Err(Secret)
    }
}

#[actor]
enum Caller {
    #[reply(u32)]
    Direct,
    #[reply(u32)]
    WithContext,
    #[reply(u32)]
    ByDebug,
    #[reply(u32)]
    SecondOfTwo,
    #[reply(u32)]
    OfItsOwn,
}

struct Phone(DirectoryHandle);

#[handlers]
impl CallerActor for Phone {
    async fn direct(&mut self) -> Result<u32, Failure> {
        Ok(self.0.lookup("Ann").await?)
    }
    async fn with_context(&mut self) -> anyhow::Result<u32> {
        self.0.lookup("Ann").await.context("no call")
    }
    async fn by_debug(&mut self) -> Result<u32, AskError<Closed>> {
        self.0.visit().await
    }
    async fn second_of_two(&mut self) -> Result<u32, Failure> {
        let _ = self.0.whisper().await;
        let _ = self.0.visit().await;
        Ok(self.0.lookup("Bob").await?)
    }
    async fn of_its_own(&mut self) -> Result<u32, Failure> {
        let _ = self.0.lookup("Ann").await;
        Err(Failure::msg("out of order"))
    }
}

#[test]
fn crash_names_the_failed_ask_its_actor_and_its_error() -> zctor::Result<()> {
    let system = executors::builder().quiet().build()?;
    let directory = Directory::spawn(&system, Pages);
    let cause = |ask: fn(&CallerHandle) -> Ask<Caller, u32>| {
        let caller = Caller::spawn(&system, Phone(directory.clone()));
        match ask(&caller).wait() {
            Err(AskError::Crashed {
                crash: Some(crash), ..
            }) => crash.cause(),
            other => panic!("{other:?}"),
        }
    };
    let of = |message: &str, text: &str| {
        format!(
            "{} answered `{message}` with an error: {text}",
            directory.label()
        )
    };
    let ann = of("Lookup", "nobody is called Ann");
    assert_eq!(cause(CallerHandle::direct), ann);
    assert_eq!(cause(CallerHandle::with_context), format!("no call: {ann}"));
    assert_eq!(cause(CallerHandle::by_debug), of("Visit", "Closed"));
    assert_eq!(
        cause(CallerHandle::second_of_two),
        of("Lookup", "nobody is called Bob")
    );
    assert_eq!(cause(CallerHandle::of_its_own), "out of order");
    system.shutdown().wait()
}

#[test]
fn cause_of_the_crash_is_the_error_of_the_ask() -> zctor::Result<()> {
    let system = executors::builder().quiet().build()?;
    let directory = Directory::spawn(&system, Pages);
    let caller = Caller::spawn(&system, Phone(directory));
    let _ = caller.direct().wait();
    let zctor::ExitReason::Crashed(crash) = caller.stopped().wait()? else {
        panic!("it crashed");
    };
    let failure = crash.failure().unwrap();
    assert!(failure.downcast_ref::<AskError<NoSuchName>>().is_some());
    system.shutdown().wait()
}
