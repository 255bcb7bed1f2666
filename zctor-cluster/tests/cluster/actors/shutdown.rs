//! The cluster is the last phase of a shutdown.

use zctor::prelude::*;
use zctor_cluster::{ClusterEvent, Config};

use super::net::{MOMENT, SECOND, simulate};
use super::store::{LogHandle, StoreHandle, log, shared};

#[actor]
enum Saver {
    Save(u32),
}

struct SaverState(StoreHandle);

#[handlers]
impl SaverActor for SaverState {
    async fn save(&mut self, value: u32) -> Result<(), Failure> {
        self.0.append(value).await?;
        Ok(())
    }

    fn on_stop(&mut self) -> Result<(), Failure> {
        Ok(self.0.push(99)?)
    }
}

fn reasons_for_leaving(log: &LogHandle) -> Vec<String> {
    let reason = |event| match event {
        ClusterEvent::Left { reason, .. } => Some(reason),
        _ => None,
    };
    log.all()
        .wait()
        .unwrap()
        .into_iter()
        .filter_map(reason)
        .collect()
}

#[test]
fn shutdown_delivers_the_last_tells_and_says_goodbye_only_if_it_is_set_to() {
    simulate(|net, a, b| {
        let c = net.node_with("c", Config::leave_at_shutdown);
        for (node, says_goodbye) in [(b, false), (&c, true)] {
            let ((real, remote), log) = (shared(a, node), log(a));
            net.slow_down(node, a, MOMENT);
            let saver = Saver::spawn(node.system(), SaverState(remote.clone()));
            saver.save(1)?;
            node.system().shutdown().wait()?;
            assert_eq!((real.items().wait()?, remote.dropped()), (vec![1, 99], 0));
            net.pass(10 * SECOND);
            let reasons = reasons_for_leaving(&log);
            assert_eq!(reasons.len(), 1);
            assert_eq!(
                reasons[0] == "it has left the cluster",
                says_goodbye,
                "{reasons:?}"
            );
        }
        Ok(())
    });
}

#[test]
fn shutdown_keeps_its_limit_if_a_peer_is_silent() {
    simulate(|net, a, _| {
        let patient = |config: Config| config.failure_timeout(600 * SECOND);
        let (c, d) = (net.node_with("c", patient), net.node_with("d", patient));
        c.wait_for_node(a.name()).wait()?;
        let (_real, remote) = shared(&c, &d);
        net.cut(&c, &d);
        remote.push(1)?;
        let began = d.system().now();
        d.system().shutdown().wait()?;
        let taken = d.system().now() - began;
        assert!(
            taken >= 9 * SECOND && taken <= 10 * SECOND + MOMENT,
            "{taken:?}"
        );
        assert_eq!(remote.dropped(), 1);
        Ok(())
    });
}
