//! Mistakes of users, whose errors name the node and the actor.

use zctor::prelude::*;
use zctor::sending::Undelivered;
use zctor_cluster::ClusterError;

use super::net::{SECOND, simulate, simulate_once};
use super::store::{Store, StoreHandle, assert_names, shared, store};

mod newer {
    #[zctor::actor(remote)]
    pub enum Store {
        Push(String),
    }
}

/// A value whose serde code panics: 1 when it is written, 2 when it is read.
#[derive(Debug)]
struct Touchy(u8);

impl serde::Serialize for Touchy {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        assert!(self.0 != 1, "in serialize");
        to.serialize_u8(self.0)
    }
}

impl<'de> serde::Deserialize<'de> for Touchy {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Touchy, D::Error> {
        let value = u8::deserialize(from)?;
        assert!(value != 2, "in deserialize");
        Ok(Touchy(value))
    }
}

#[actor(remote)]
enum Mirror {
    #[reply(Touchy)]
    Swap(Touchy, u8),
}

struct Glass;

#[handlers]
impl MirrorActor for Glass {
    fn swap(&self, _given: Touchy, wanted: u8) -> Touchy {
        Touchy(wanted)
    }
}

#[test]
fn taken_or_invalid_name_is_refused() {
    simulate(|net, a, _| {
        a.register("main", &store(a))?;
        let c = &net.node("c");
        for node in [a, c] {
            assert_names(
                &node.register("main", &store(node)).unwrap_err(),
                &["\"main\" is taken", "`a`"],
            );
        }
        for name in [String::new(), "x".repeat(256)] {
            assert!(matches!(
                a.register(&name, &store(a)),
                Err(ClusterError::InvalidName { .. })
            ));
        }
        for foreign in [c.lookup::<Store>("main").wait()?, store(a)] {
            assert!(matches!(
                c.register("other", &foreign),
                Err(ClusterError::NotLocal { .. })
            ));
        }
        Ok(())
    });
}

#[test]
fn other_enum_or_version_is_refused_at_the_lookup() {
    simulate(|net, a, b| {
        let actor = store(b);
        b.register("main", &actor)?;
        let holders = actor.holders();
        assert_names(
            &a.lookup::<Mirror>("main").wait().unwrap_err(),
            &["main", "`b`", "`Store`", "`Mirror`"],
        );
        let error = a.lookup::<newer::Store>("main").wait().unwrap_err();
        assert!(matches!(error, ClusterError::Mismatch { .. }));
        assert_names(&error, &["main", "`b`", "Append"]);
        net.pass(SECOND);
        assert_eq!(actor.holders(), holders);
        Ok(())
    });
}

#[test]
fn message_of_100_megabytes_is_given_back() {
    simulate_once(|_, a, b| {
        let (_, remote) = shared(b, a);
        let error = remote.blob(1, "x".repeat(100_000_000)).unwrap_err();
        assert_eq!(error.reason(), Undelivered::Encoding);
        assert_names(&error, &["`Blob`", "Store#", "`b`", "16777216"]);
        assert!(matches!(error.into_message(), Store::Blob(1, _)));
        assert!(remote.items().wait()?.is_empty());
        Ok(())
    });
}

#[test]
fn reply_beyond_the_limit_of_the_caller_is_an_error() {
    simulate(|net, a, _| {
        let c = &net.node_with("c", |config| config.message_limit(100_000));
        let (_, remote) = shared(a, c);
        assert_names(
            &remote.text(500_000).wait().unwrap_err(),
            &["Store#", "reply", "`a`", "100000"],
        );
        assert_eq!(remote.text(99_000).wait()?.len(), 99_000);
        Ok(())
    });
}

#[test]
fn panic_in_serde_fails_only_its_message() {
    simulate(|_, a, b| {
        b.register("mirror", &Mirror::spawn(b.system(), Glass))?;
        let mirror = a.lookup::<Mirror>("mirror").wait()?;
        for (given, wanted) in [(1, 0), (2, 0), (0, 1), (0, 2)] {
            let error = mirror.swap(Touchy(given), wanted).wait().unwrap_err();
            assert!(matches!(error, AskError::Encoding { .. }), "{error}");
            assert_names(&error, &["mirror@b", "panicked"]);
        }
        mirror.tell(Mirror::Swap(Touchy(2), 0))?;
        assert_eq!(mirror.swap(Touchy(0), 9).wait()?.0, 9);
        assert_eq!(mirror.dropped(), 1);
        Ok(())
    });
}

#[test]
fn handle_outside_a_message_is_an_error() {
    simulate_once(|_, a, _| {
        assert!(postcard::to_vec(&store(a)).is_err());
        assert!(postcard::from_bytes::<StoreHandle>(&[0]).is_err());
        Ok(())
    });
}
