//! Handlers that use tokio outside a runtime: the crash names the remedy.

use crate::support::{with_causes, within};
use std::time::Duration;
use zctor::prelude::*;

#[actor]
enum Egg {
    #[reply(())]
    Boil,
}

struct Pot;

#[handlers]
impl EggActor for Pot {
    async fn boil(&mut self) {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

#[cfg(not(feature = "tokio"))]
#[test]
fn crash_without_runtime_names_the_tokio_feature() {
    within(30, || {
        let system = System::builder().quiet().build().unwrap();
        let error = Egg::spawn(&system, Pot).boil().wait().unwrap_err();
        let text = "with the feature `tokio` of zctor, handlers run inside one";
        let error = with_causes(error);
        assert!(error.ends_with(text), "{error}");
        let blocking = system.spawn_blocking(|| drop(tokio::spawn(async {})));
        let error = blocking.wait().unwrap_err();
        assert!(error.to_string().ends_with(text), "{error}");
        system.shutdown().wait().unwrap();
    });
}

#[cfg(feature = "tokio")]
#[test]
fn crash_without_runtime_in_simulation_names_its_clock() {
    within(30, || {
        let sim = zctor::sim::Sim::new(1);
        let error = Egg::spawn(sim.system(), Pot).boil().wait().unwrap_err();
        let error = with_causes(error);
        assert!(error.contains("`ctx.system().sleep(…)`"), "{error}");
    });
}
