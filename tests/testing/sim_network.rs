//! Connections between simulated nodes, and their faults.

use std::io::ErrorKind::{self, AddrInUse, ConnectionRefused, ConnectionReset, TimedOut};
use std::time::Duration;

use zctor::sim::{self, Connection, SimNode, SimSystem};

const SECOND: Duration = Duration::from_secs(1);

async fn pair(system: &SimSystem) -> (SimNode, SimNode, Connection, Connection) {
    let (a, b) = (system.node("a"), system.node("b"));
    let listener = b.listen(80).unwrap();
    let at_a = a.connect("b", 80).await.unwrap();
    (a, b, at_a, listener.accept().await.unwrap())
}

/// Reads until the end, an error, or a minute of silence.
async fn drain(system: &SimSystem, from: &Connection) -> (Vec<u8>, Option<ErrorKind>) {
    let (mut bytes, mut buffer) = (Vec::new(), [0; 7]);
    loop {
        match system.timeout(60 * SECOND, from.read(&mut buffer)).await {
            Ok(Ok(0)) => return (bytes, None),
            Ok(Ok(count)) => bytes.extend(&buffer[..count]),
            Ok(Err(error)) => return (bytes, Some(error.kind())),
            Err(_) => return (bytes, Some(TimedOut)),
        }
    }
}

#[test]
fn delays_and_a_narrow_window_keep_the_order() {
    sim::explore(0..20, |system| async move {
        let (a, b, at_a, at_b) = pair(&system).await;
        a.route_to(&b).set_delay(SECOND..=3 * SECOND);
        a.route_to(&b).set_window(10);
        a.spawn(async move {
            for byte in 0..100 {
                at_a.write_all(&[byte]).await.unwrap();
            }
        });
        assert_eq!(drain(&system, &at_b).await, ((0..100).collect(), None));
        assert!((10..=31).contains(&system.elapsed().as_secs()));
    });
}

#[test]
fn silence_holds_one_direction_until_it_heals() {
    sim::explore(0..10, |system| async move {
        let (a, b, at_a, at_b) = pair(&system).await;
        for end in [&at_a, &at_b] {
            end.write_all(&[1, 2]).await.unwrap();
            end.shutdown();
        }
        a.route_to(&b).silence();
        assert_eq!(drain(&system, &at_a).await, (vec![1, 2], None));
        assert_eq!(drain(&system, &at_b).await, (vec![], Some(TimedOut)));
        a.route_to(&b).heal();
        assert_eq!(drain(&system, &at_b).await, (vec![1, 2], None));
    });
}

#[test]
fn partition_separates_only_its_two_sides() {
    sim::explore(0..5, |system| async move {
        let nodes = ["a", "b", "c"].map(|name| system.node(name));
        let _listeners = nodes.each_ref().map(|node| node.listen(80).unwrap());
        assert_eq!(nodes[0].listen(80).unwrap_err().kind(), AddrInUse);
        system.partition(&nodes[..2]);
        for (from, to, reaches) in [
            (0, "b", true),
            (0, "c", false),
            (2, "b", false),
            (2, "c", true),
        ] {
            let connected = system.timeout(SECOND, nodes[from].connect(to, 80)).await;
            assert_eq!(connected.map(Result::unwrap).is_ok(), reaches);
        }
        system.heal();
        nodes[0].connect("c", 80).await.unwrap();
    });
}

#[test]
fn cut_resets_both_ends_and_spares_later_connections() {
    sim::explore(0..10, |system| async move {
        for bytes in 0..5 {
            let (a, b, at_a, at_b) = pair(&system).await;
            at_a.write_all(&[0, 1, 2, 3, 4]).await.unwrap();
            match bytes {
                0 => a.route_to(&b).cut(),
                _ => a.route_to(&b).cut_after(bytes.into()),
            }
            assert_eq!(
                drain(&system, &at_b).await,
                ((0..bytes).collect(), Some(ConnectionReset))
            );
            assert_eq!(drain(&system, &at_a).await, (vec![], Some(ConnectionReset)));
        }
    });
}

#[test]
fn kill_closes_connections_and_ports() {
    sim::explore(0..10, |system| async move {
        let (a, b, at_a, at_b) = pair(&system).await;
        let old_listener = b.listen(80).unwrap();
        at_b.write_all(&[1]).await.unwrap();
        b.kill();
        assert_eq!(drain(&system, &at_a).await, (vec![1], None));
        assert_eq!(
            a.connect("b", 80).await.unwrap_err().kind(),
            ConnectionRefused
        );
        b.restart();
        at_b.write_all(&[2]).await.unwrap_err();
        let _listener = b.listen(80).unwrap();
        drop(old_listener);
        a.connect("b", 80).await.unwrap();
    });
}

#[test]
fn crash_is_silent_until_the_restart() {
    sim::explore(0..10, |system| async move {
        let (_, b, at_a, at_b) = pair(&system).await;
        b.crash();
        drop(at_b);
        at_a.write_all(&[1]).await.unwrap();
        assert_eq!(drain(&system, &at_a).await.1, Some(TimedOut));
        b.restart();
        assert_eq!(drain(&system, &at_a).await.1, Some(ConnectionReset));
    });
}

#[test]
fn connect_ends_although_a_crash_loses_the_answer() {
    sim::explore(0..20, |system| async move {
        let (a, b) = (system.node("a"), system.node("b"));
        let listener = b.listen(80).unwrap();
        let dial = a.clone().spawn(async move { a.connect("b", 80).await });
        let _accepted = listener.accept().await.unwrap();
        b.restart();
        let _listener = b.listen(80).unwrap();
        assert!(matches!(
            system.timeout(SECOND, dial).await,
            Ok(Some(Ok(_)))
        ));
    });
}

#[test]
fn shutdown_is_answered_although_a_crash_loses_that_of_the_peer() {
    sim::explore(0..20, |system| async move {
        let (_, b, at_a, at_b) = pair(&system).await;
        at_b.shutdown();
        b.restart();
        at_a.shutdown();
        assert_ne!(drain(&system, &at_a).await.1, Some(TimedOut));
    });
}

#[test]
fn crash_can_lose_the_bytes_of_a_closed_connection() {
    assert!((0..20).any(|seed| {
        let sim = sim::Sim::new(seed);
        let system = sim.system();
        sim.block_on(async {
            let (_, b, at_a, at_b) = pair(system).await;
            at_b.write_all(&[1]).await.unwrap();
            drop(at_b);
            b.crash();
            drain(system, &at_a).await.0.is_empty()
        })
        .unwrap()
    }));
}

#[test]
fn silence_stops_the_other_direction_after_one_window() {
    sim::explore(0..10, |system| async move {
        let (a, b, at_a, at_b) = pair(&system).await;
        a.route_to(&b).set_window(10);
        b.route_to(&a).silence();
        a.spawn(async move { at_a.write_all(&[1; 25]).await });
        assert_eq!(drain(&system, &at_b).await, (vec![1; 10], Some(TimedOut)));
        b.route_to(&a).heal();
        assert_eq!(drain(&system, &at_b).await, (vec![1; 15], None));
    });
}
