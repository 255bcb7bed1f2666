//! Singletons. The world checks after each step that at most one instance exists.

use zctor_raft::coordination::LeaseError;

use super::*;

#[test]
fn cut_off_instance_is_stopped_or_else_killed() -> zctor::Result<()> {
    for hangs in [false, true] {
        let world = World::new(0);
        let first = world.candidate("x").instance().wait()?;
        let token = first.token().wait()?;
        world.candidate("y");
        if hangs {
            first.hang()?;
        }
        world.cut_off("x");
        world.sim.advance(DURATION * 19 / 20);
        assert!(world.history.lock().unwrap().running.is_empty());
        assert_eq!(world.history.lock().unwrap().stopped.is_empty(), hangs);
        let second = world.at["a"].wait_for::<Worker>("worker").wait()?;
        assert!(second.token().wait()? > token);
    }
    Ok(())
}

#[test]
fn stopped_candidate_hands_over_without_expiry() -> zctor::Result<()> {
    let world = World::new(1);
    let first = world.candidate("x");
    let (token, _) = world.instance_after(0);
    world.candidate("a").stop().wait()?;
    world.candidate("y");
    first.stop().wait()?;
    assert_eq!(world.history.lock().unwrap().stopped, [token]);
    let second = first.instance().timeout(SECOND).wait()?;
    assert_eq!(world.instance_after(token), (second.token().wait()?, "y"));
    Ok(())
}

#[test]
fn shutdown_releases_the_lease_of_a_singleton_after_its_stop() -> zctor::Result<()> {
    let world = World::new(1);
    world.candidate("x");
    let (token, _) = world.instance_after(0);
    let second = world.candidate("y");
    world.node("x").system().shutdown().wait()?;
    assert_eq!(world.history.lock().unwrap().stopped, [token]);
    let second = second.instance().timeout(SECOND).wait()?;
    assert_eq!(world.instance_after(token), (second.token().wait()?, "y"));
    Ok(())
}

#[test]
fn instance_that_a_shutdown_has_closed_is_not_found() -> zctor::Result<()> {
    let world = World::new(1);
    world.candidate("x").instance().wait()?.hang()?;
    let system = world.node("x").system();
    let shutdown = async move { drop(system.shutdown().await) };
    world.node("y").system().spawn(shutdown);
    world.sim.advance(SECOND * 3);
    assert!(world.at["y"].holder("worker").wait()?.is_some());
    let found = world.at["y"].lookup::<Worker>("worker").wait();
    assert!(matches!(found, Err(LeaseError::NotFound(_))), "{found:?}");
    Ok(())
}

#[actor]
enum Stage {
    Ask,
}

/// Asks the instance for its token at each message and in `on_stop`, and keeps the answers.
#[derive(Clone)]
struct StageState(Coordinator, Arc<Mutex<Vec<u64>>>);

#[handlers]
impl StageActor for StageState {
    async fn ask(&mut self) -> zctor::Result<()> {
        let instance = self.0.wait_for::<Worker>("worker").timeout(SECOND).await?;
        let token = instance.token().await?;
        self.1.lock().unwrap().push(token);
        Ok(())
    }

    async fn on_stop(&mut self, ctx: &mut Context<Stage>) -> zctor::Result<()> {
        self.ask(ctx).await
    }
}

#[supervisor]
enum App {
    #[child]
    Stage(Stage),
}

impl AppChildren for StageState {
    fn stage(&mut self, _: &AppHandle) -> Child<Stage> {
        Stage::child(self.clone())
    }
}

#[test]
fn backlog_and_on_stop_of_a_stage_reach_an_instance_that_is_elected_later() -> zctor::Result<()> {
    for is_supervised in [false, true] {
        let world = World::new(1);
        let (system, answers) = (world.node("x").system(), Arc::default());
        world.candidate("x");
        let state = StageState(world.at["x"].clone(), Arc::clone(&answers));
        let app = is_supervised.then(|| App::spawn(&system, state.clone()));
        let stage = (app.as_ref()).map_or_else(|| Stage::spawn(&system, state), |it| it.stage());
        let (token, _) = world.instance_after(0);
        (0..10).try_for_each(|_| stage.ask())?;
        system.shutdown().wait()?;
        assert_eq!(*answers.lock().unwrap(), [token; 11]);
    }
    Ok(())
}

#[test]
fn failed_spawn_and_crashed_instance_are_repeated() -> zctor::Result<()> {
    let (world, mut calls) = (World::new(2), 0);
    let singleton = world.at["x"].singleton::<Worker>("worker", SECOND, move |system, _| {
        calls += 1;
        assert!(calls > 1, "on purpose");
        Worker::spawn(system, Instance(calls, Arc::default()))
    })?;
    let first = singleton.instance().wait()?;
    first.fail()?;
    first.stopped().wait()?;
    assert_eq!(singleton.instance().wait()?.token().wait()?, 3);
    Ok(())
}

#[test]
fn leaving_node_stops_its_instance_and_ends_its_candidacy() -> zctor::Result<()> {
    let world = World::new(3);
    let owners = Arc::strong_count(&world.history);
    world.candidate("x");
    let (token, _) = world.instance_after(0);
    world.clusters["x"].leave().wait()?;
    world.until(|| (Arc::strong_count(&world.history) == owners).then_some(()));
    assert_eq!(world.history.lock().unwrap().stopped, [token]);
    Ok(())
}

#[test]
fn instance_killed_by_link_keeps_name_until_expiry() -> zctor::Result<()> {
    let world = World::new(4);
    let first = world.candidate("x").instance().wait()?;
    let other = Worker::spawn(&world.node("x").system(), Instance(0, Arc::default()));
    first.follow(other.clone())?;
    let token = first.token().wait()?;
    other.kill();
    first.stopped().wait()?;
    world.sim.advance(DURATION / 2);
    let holder = world.at["y"].holder("worker").wait()?;
    assert_eq!(holder.map(|it| it.token), Some(token));
    world.instance_after(token);
    Ok(())
}
