//! An old and a new node, connected over loopback.

use crate::executors;
use std::time::Duration;

use zctor::prelude::*;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};

const PATIENCE: Duration = Duration::from_secs(120);

#[actor(remote, evolvable, timeout = "120s")]
enum Counter {
    #[reply(i32)]
    Add { by: i32 },
    #[reply(())]
    Clear,
}

#[actor(remote, evolvable, timeout = "120s")]
#[tag("Counter")]
enum Total {
    #[reply(i64)]
    #[tag("Add")]
    Increase {
        #[tag("by")]
        amount: i64,
        #[default(2)]
        times: i64,
    },
    #[reply(())]
    Negate,
}

struct Old(i32);

#[handlers]
impl CounterActor for Old {
    fn add(&mut self, by: i32) -> i32 {
        self.0 += by;
        self.0
    }

    fn clear(&mut self) {
        self.0 = 0;
    }
}

struct New(i64);

#[handlers]
impl TotalActor for New {
    fn increase(&mut self, amount: i64, times: i64) -> i64 {
        self.0 += amount * times;
        self.0
    }

    fn negate(&mut self) {
        self.0 = -self.0;
    }
}

#[test]
fn old_and_new_nodes_serve_each_other_after_an_unknown_variant() -> zctor::Result<()> {
    let config = |name| Config::new(name, Direct::new("127.0.0.1:0")).failure_timeout(PATIENCE);
    let (first, second) = (executors::system(), executors::system());
    let old = Cluster::join(&first, config("old")).wait()?;
    let new = Cluster::join(&second, config("new").seed(old.address())).wait()?;
    old.register("counter", &Counter::spawn(&first, Old(0)))?;
    new.register("total", &Total::spawn(&second, New(0)))?;
    let to_new = old.wait_for::<Counter>("total").timeout(PATIENCE).wait()?;
    let to_old = new.wait_for::<Total>("counter").timeout(PATIENCE).wait()?;

    for (result, variant) in [
        (to_new.clear().wait(), "`Clear`"),
        (to_old.negate().wait(), "`Negate`"),
    ] {
        let error = result.unwrap_err();
        assert!(matches!(error, AskError::Encoding { .. }), "{error}");
        assert!(error.to_string().contains(variant), "{error}");
    }
    assert_eq!(to_new.add(5).wait()?, 10);
    assert_eq!(to_old.increase(5, 3).wait()?, 5);
    first.shutdown().wait()?;
    second.shutdown().wait()
}
