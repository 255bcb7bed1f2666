//! Conversions between [`Failure`], the errors of the standard library, anyhow and eyre. The causes
//! are kept.

use crate::executors;
use std::error::Error;
use std::fmt;

use zctor::prelude::*;

type Boxed = Box<dyn Error + Send + Sync>;

#[derive(Debug)]
struct Unreadable(std::num::ParseIntError);

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the price is unreadable")
    }
}

impl Error for Unreadable {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(&self.0)
    }
}

fn unreadable() -> Unreadable {
    Unreadable("x".parse::<u32>().unwrap_err())
}

fn causes(error: &(dyn Error + 'static)) -> Vec<String> {
    let causes = std::iter::successors(Some(error), |&error| error.source());
    causes.map(ToString::to_string).collect()
}

const CAUSES: [&str; 2] = ["the price is unreadable", "invalid digit found in string"];

#[test]
fn anyhow_errors_convert_both_ways_with_their_causes() {
    fn there() -> Result<(), Failure> {
        fn read() -> anyhow::Result<()> {
            Err(unreadable())?
        }
        Ok(read()?)
    }
    fn back() -> anyhow::Result<()> {
        Ok(there()?)
    }
    assert_eq!(causes(there().unwrap_err().as_error()), CAUSES);
    let error = back().unwrap_err();
    let chain: Vec<_> = error.chain().map(ToString::to_string).collect();
    assert_eq!(chain, CAUSES);
    let other: anyhow::Error = there().unwrap_err().into();
    assert_eq!(other.to_string(), CAUSES[0]);
}

#[test]
fn anyhow_context_becomes_the_first_cause() {
    use anyhow::Context as _;
    fn read() -> Result<u32, Failure> {
        Ok("x".parse::<u32>().context("the price is unreadable")?)
    }
    let failure = read().unwrap_err();
    assert_eq!(causes(failure.as_error()), CAUSES);
    assert_eq!(
        format!("{failure:?}"),
        "the price is unreadable\n  caused by: invalid digit found in string"
    );
}

#[test]
fn eyre_errors_convert_both_ways_with_their_causes() {
    fn there() -> Result<(), Failure> {
        fn read() -> eyre::Result<()> {
            Err(unreadable())?
        }
        Ok(read()?)
    }
    fn back() -> eyre::Result<()> {
        Ok(there()?)
    }
    assert_eq!(causes(there().unwrap_err().as_error()), CAUSES);
    let error = back().unwrap_err();
    let chain: Vec<_> = error.chain().map(ToString::to_string).collect();
    assert_eq!(chain, CAUSES);
}

#[test]
fn boxed_errors_convert_both_ways_with_their_causes() {
    fn there() -> Result<(), Failure> {
        Err(Boxed::from(unreadable()))?
    }
    fn back() -> Result<(), Boxed> {
        there().map_err(Failure::into_error)
    }
    fn to_the_plain_one() -> Result<(), Box<dyn Error>> {
        Ok(there()?)
    }
    assert_eq!(causes(there().unwrap_err().as_error()), CAUSES);
    assert_eq!(causes(&*back().unwrap_err()), CAUSES);
    assert_eq!(causes(&*to_the_plain_one().unwrap_err()), CAUSES);
    let boxed: Boxed = there().unwrap_err().into();
    assert!(boxed.downcast_ref::<Unreadable>().is_some());
}

#[test]
fn failure_can_be_downcast_to_its_error() {
    let failure = Failure::from(Boxed::from(unreadable()));
    assert!(failure.downcast_ref::<Unreadable>().is_some());
    assert!(failure.downcast::<Unreadable>().is_ok());
}

#[actor]
enum Shop {
    #[reply(u32)]
    Price(String),
    #[reply(u32)]
    Weight(String),
    #[reply(u32)]
    Length(String),
    #[reply(u32)]
    Colour(String),
}

struct Shelf;

#[handlers]
impl ShopActor for Shelf {
    fn price(&mut self, value: String) -> anyhow::Result<u32> {
        use anyhow::Context as _;
        value.parse().context("the price is unreadable")
    }
    async fn weight(&mut self, value: String) -> Result<u32, Boxed> {
        Ok(value.parse()?)
    }
    fn length(&mut self, value: String) -> eyre::Result<u32> {
        Ok(value.parse()?)
    }
    fn colour(&mut self, value: String) -> Result<u32, String> {
        value.parse().map_err(|_| format!("no colour: {value}"))
    }
}

#[test]
fn handlers_may_return_any_convertible_error() -> zctor::Result<()> {
    let system = executors::builder().quiet().build()?;
    let spawn = || Shop::spawn(&system, Shelf);
    assert_eq!(spawn().price("7".into()).wait()?, 7);
    assert_eq!(spawn().weight("7".into()).wait()?, 7);
    assert_eq!(spawn().length("7".into()).wait()?, 7);
    let crash = |answer: Result<u32, AskError>| match answer {
        Err(AskError::Crashed {
            crash: Some(crash), ..
        }) => crash,
        other => panic!("{other:?}"),
    };
    let price = crash(spawn().price("x".into()).wait());
    assert_eq!(price.cause(), CAUSES.join(": "));
    let weight = crash(spawn().weight("x".into()).wait());
    assert_eq!(weight.cause(), CAUSES[1]);
    let length = crash(spawn().length("x".into()).wait());
    assert_eq!(length.cause(), CAUSES[1]);
    let colour = crash(spawn().colour("x".into()).wait());
    assert_eq!(colour.cause(), "no colour: x");
    system.shutdown().wait()
}

/// Generic over its own error type.
#[test]
fn failure_converts_into_any_error_type_that_accepts_it() {
    fn read<E>() -> Result<u32, E>
    where
        Failure: Into<E>,
    {
        Err(Failure::msg("no price").into())
    }
    let failed: Result<u32, Failure> = read();
    assert_eq!(failed.unwrap_err().to_string(), "no price");
    let failed: Result<u32, Box<dyn Error>> = read();
    assert_eq!(failed.unwrap_err().to_string(), "no price");
}
