//! The phases of a shutdown: actors, then clients and replicas, then the cluster.

use zctor::prelude::*;
use zctor::{ExitReason, ShutdownError};
use zctor_raft::Role;

use super::world::{JournalHandle, SECOND, World, others, simulate};

#[actor]
pub enum Wallet {
    Deposit,
    Hang,
}

pub struct WalletState(pub JournalHandle);

#[handlers]
impl WalletActor for WalletState {
    async fn deposit(&mut self) -> Result<(), Failure> {
        self.0.write("deposit".into()).await?;
        Ok(())
    }

    async fn hang(&mut self) {
        std::future::pending().await
    }

    /// The second write is only queued when the actor has stopped.
    async fn on_stop(&mut self) -> Result<(), Failure> {
        self.0.write("awaited".into()).await?;
        let sent = self.0.write("not awaited".into()).send();
        // Its drop would withdraw the command.
        std::mem::forget(sent);
        Ok(())
    }
}

fn wallet(world: &World, node: &str) -> WalletHandle {
    let state = WalletState(world.at(node).handle());
    Wallet::spawn(&world.machine(node).system(), state)
}

/// Returns true if one of the other two nodes leads now, without any further time.
fn has_handed_over(world: &World, node: &str) -> bool {
    let leads = |other| world.at(other).status().role == Role::Leader;
    others(node).into_iter().any(leads)
}

#[test]
fn shutdown_commits_the_writes_of_actors_and_then_hands_over() {
    simulate(|world| {
        let leader = world.found();
        let wallet = wallet(world, &leader);
        (0..3).try_for_each(|_| wallet.deposit())?;
        let began = world.sim.elapsed();
        world.machine(&leader).system().shutdown().wait()?;
        assert!(world.sim.elapsed() - began < SECOND);
        assert!(matches!(wallet.stopped().wait()?, ExitReason::Shutdown));
        assert!(has_handed_over(world, &leader));
        assert_eq!(world.client.count().wait()?, 5);
        Ok(())
    });
}

#[test]
fn leader_hands_over_even_if_an_actor_exceeds_the_limit() {
    simulate(|world| {
        let leader = world.found();
        let wallet = wallet(world, &leader);
        wallet.hang()?;
        let failure = world
            .machine(&leader)
            .system()
            .shutdown()
            .wait()
            .unwrap_err();
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        assert_eq!(error.killed(), [wallet.label()]);
        assert!(has_handed_over(world, &leader));
        Ok(())
    });
}

#[test]
fn shutdown_without_a_majority_keeps_its_limit_and_fails_open_commands() {
    simulate(|world| {
        let leader = world.found();
        world.sim.system().partition([&world.machine(&leader)]);
        let open = world.at(&leader).handle().write("late".into()).send();
        let began = world.sim.elapsed();
        world.machine(&leader).system().shutdown().wait()?;
        assert!(world.sim.elapsed() - began <= SECOND * 10);
        assert!(open.wait().is_err());
        assert_eq!(world.at(&leader).status().role, Role::Stopped);
        Ok(())
    });
}
