//! Leases and unique names.

use std::task::Waker;

use zctor_raft::coordination::LeaseError;

use super::*;

#[test]
fn lease_is_renewed_until_released_or_dropped() -> zctor::Result<()> {
    let world = World::new(0);
    let (x, y) = (&world.at["x"], &world.at["y"]);
    let first = x.try_acquire("job", SECOND).wait()?;
    let waited = y.acquire("job", SECOND).timeout(SECOND * 3).wait();
    assert!(matches!(waited, Err(LeaseError::Timeout(_))) && first.is_held());
    let again = x.try_acquire("job", SECOND).wait();
    assert!(matches!(again, Err(LeaseError::Held { node, .. }) if node == "x"));
    let (token, lost) = (first.token(), first.lost());
    assert_eq!(y.holder("job").wait()?.unwrap().token, token);
    first.release().wait()?;
    lost.timeout(Duration::ZERO).wait()?;
    assert!(y.try_acquire("job", SECOND).wait()?.token() > token);
    assert!(y.try_acquire("job", SECOND).wait()?.is_held());
    Ok(())
}

#[test]
fn cancelled_acquire_frees_name() -> zctor::Result<()> {
    let world = World::new(1);
    let mut call = Box::pin(world.at["x"].acquire("job", SECOND * 3600));
    assert!(
        call.as_mut()
            .poll(&mut std::task::Context::from_waker(Waker::noop()))
            .is_pending()
    );
    world.until(|| world.at["y"].holder("job").wait().unwrap());
    drop(call);
    assert_eq!(world.at["x"].holder("job").wait()?, None);
    Ok(())
}

#[test]
fn slowest_holder_loses_lease_before_successor_gets_it() -> zctor::Result<()> {
    let world = World::new(2);
    world.node("x").set_clock_rate(0.8);
    let first = world.at["x"].acquire("job", DURATION * 2).wait()?;
    world.cut_off("x");
    let second = world.at["y"]
        .acquire("job", DURATION)
        .timeout(SECOND * 11)
        .wait()?;
    assert!(!first.is_held() && second.token() > first.token());
    Ok(first.lost().timeout(Duration::ZERO).wait()?)
}

#[test]
fn leaders_years_apart_neither_end_nor_prolong_lease() -> zctor::Result<()> {
    let mut world = World::new(3);
    let first = world.at["x"].acquire("job", DURATION).wait()?;
    let leader = world.leader();
    world
        .node(leader)
        .set_time(world.node(leader).time() + SECOND * 400_000_000);
    let ahead = world.at["y"].acquire("other", DURATION).wait()?.token();
    world.sim.advance(SECOND);
    world.crash(leader);
    world.sim.advance(DURATION);
    assert!(first.is_held());
    world.node("x").freeze();
    let second = world.at["y"]
        .acquire("job", DURATION)
        .timeout(SECOND * 6)
        .wait()?;
    assert!(!first.is_held() && second.token() > ahead);
    Ok(())
}

#[test]
fn many_leases_of_dead_node_expire_without_a_waiter() -> zctor::Result<()> {
    let mut world = World::new(4);
    let take = |node: &str, it| world.at[node].acquire(&format!("{node}{it}"), DURATION);
    let all = (0..40).flat_map(|it| [take("x", it), take("y", it)]);
    let _leases = zctor::wait(futures_util::future::try_join_all(all))??;
    world.crash("y");
    world.sim.advance(SECOND * 6);
    assert!(world.at["a"].holder("x9").wait()?.is_some());
    assert_eq!(world.at["a"].holder("y9").wait()?, None);
    Ok(())
}

#[test]
fn bad_arguments_and_ended_system_are_errors() -> zctor::Result<()> {
    let world = World::new(5);
    let error = |name: &str, duration| world.at["x"].acquire(name, duration).wait().unwrap_err();
    assert!(matches!(error("", SECOND), LeaseError::InvalidName(0)));
    assert!(matches!(
        error(&"n".repeat(256), SECOND),
        LeaseError::InvalidName(256)
    ));
    for duration in [SECOND / 2, Duration::MAX] {
        assert!(matches!(
            error("job", duration),
            LeaseError::InvalidDuration(_)
        ));
    }
    let lease = world.at["x"].acquire("job", DURATION).wait()?;
    let singleton = world.candidate("x");
    world.instance_after(0);
    world.node("x").system().shutdown().wait()?;
    lease.lost().wait()?;
    singleton.stop().wait()?;
    assert!(matches!(error("job", SECOND), LeaseError::Closed));
    Ok(())
}

#[test]
fn name_has_one_actor_until_that_or_its_lease_ends() -> zctor::Result<()> {
    let world = World::new(6);
    let spawn = |node, id| Worker::spawn(&world.node(node).system(), Instance(id, Arc::default()));
    let (one, two) = (spawn("x", 1), spawn("y", 2));
    let lookup = || world.at["a"].lookup::<Worker>("name").wait();
    let lease = world.at["x"].register("name", DURATION, &one).wait()?;
    let register = |actor: &WorkerHandle| world.at["y"].register("name", DURATION, actor).wait();
    assert!(matches!(register(&two), Err(LeaseError::Held { .. })));
    assert_eq!(lookup()?.token().wait()?, 1);
    let wrong = world.at["a"].wait_for::<Leases>("name").wait();
    assert!(matches!(wrong, Err(LeaseError::Cluster(_))));

    one.stop();
    lease.lost().timeout(SECOND).wait()?;
    assert_eq!(world.at["x"].holder("name").wait()?, None);
    assert!(matches!(
        register(&spawn("x", 3)),
        Err(LeaseError::Cluster(_))
    ));
    let (lease, stopped) = (register(&two)?, two.stopped());
    drop(two);
    assert_eq!(lookup()?.token().wait()?, 2);
    lease.release().wait()?;
    assert!(matches!(lookup(), Err(LeaseError::NotFound(_))));
    assert!(stopped.wait()?.is_orderly());
    Ok(())
}

#[test]
fn delay_of_replies_counts_against_lease() -> zctor::Result<()> {
    let (world, delay) = (World::new(7), SECOND / 5);
    world.at["x"]
        .acquire("job", DURATION)
        .wait()?
        .release()
        .wait()?;
    for voter in VOTERS.map(|it| world.node(it)) {
        voter.route_to(&world.node("x")).set_delay(delay..=delay);
    }
    let lease = world.at["x"].acquire("job", DURATION).wait()?;
    for _ in 0..40 {
        assert!((SECOND * 5 / 2..=DURATION - delay).contains(&lease.remaining()));
        world.sim.advance(SECOND / 20);
    }
    Ok(())
}

#[test]
fn leaving_the_cluster_ends_open_and_later_calls() -> zctor::Result<()> {
    for node in ["x", "a"] {
        let world = World::new(8);
        let _lease = world.at["y"].acquire("job", DURATION).wait()?;
        let locks = &world.at[node];
        let (acquired, found, left) = zctor::wait(futures_util::future::join3(
            locks.acquire("job", DURATION).timeout(DURATION),
            locks.wait_for::<Worker>("worker").timeout(DURATION),
            async {
                world.node(node).system().sleep(SECOND).await;
                world.clusters[node].leave().await
            },
        ))?;
        left?;
        let later = Coordinator::connect(&world.clusters[node], "locks");
        let singleton = later.singleton::<Worker>("worker", DURATION, |_, _| unreachable!());
        let holder = later.holder("job").timeout(SECOND).wait();
        for error in [acquired.err(), found.err(), singleton.err(), holder.err()] {
            assert!(matches!(error, Some(LeaseError::Closed)), "{error:?}");
        }
    }
    Ok(())
}

#[test]
fn release_in_long_outage_frees_name_after_it() -> zctor::Result<()> {
    let world = World::new(9);
    let take = |node, name| {
        world.at[node]
            .acquire(name, SECOND * 3600)
            .timeout(SECOND * 30)
            .wait()
    };
    let (dropped, released) = (take("x", "dropped")?, take("x", "released")?);
    world.cut_off("x");
    drop(dropped);
    assert!(matches!(
        released.release().wait(),
        Err(LeaseError::Unavailable(_))
    ));
    world.sim.advance(SECOND);
    world.sim.system().heal();
    assert!(take("y", "dropped")?.is_held() && take("y", "released")?.is_held());
    Ok(())
}

#[test]
fn leases_expire_after_handles_of_replicas_are_stopped() -> zctor::Result<()> {
    let mut world = World::new(10);
    world.replicas.values().for_each(|it| it.handle().stop());
    let _lease = world.at["x"].acquire("job", SECOND).wait()?;
    world.crash("x");
    world.sim.advance(SECOND * 3);
    assert_eq!(world.at["y"].holder("job").wait()?, None);
    Ok(())
}

#[actor(replicated)]
enum Counter {
    Count,
}

#[handlers]
impl CounterActor for u64 {
    fn count(&mut self) {
        *self += 1;
    }
}

#[test]
fn group_of_another_actor_ends_the_waiting() -> zctor::Result<()> {
    let world = World::new(11);
    let config = Config::new(["x"], Storage::memory());
    Counter::replicate(&world.clusters["x"], "counter", config, 0_u64).wait()?;
    let locks = Coordinator::connect(&world.clusters["y"], "counter");
    let acquired = locks.acquire("job", SECOND).timeout(SECOND * 10).wait();
    let found = locks.wait_for::<Worker>("job").timeout(SECOND * 10).wait();
    for error in [acquired.err(), found.err()] {
        assert!(
            matches!(error, Some(LeaseError::WrongGroup(_))),
            "{error:?}"
        );
    }
    Ok(())
}
