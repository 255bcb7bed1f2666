//! The troubles of an exploration. Each one undoes itself, or replaces the process that it ends.

use std::sync::atomic::Ordering::SeqCst;

use super::bank::{Bank, Process, Role};
use crate::history::{Answer, Call};
use crate::{HOUR, MS, SECOND};

#[derive(Clone, Copy)]
pub enum Trouble {
    /// A process is killed, or its machine loses power.
    Kill,
    Shutdown,
    /// Another host joins for a while, so that shards leave their nodes and come back.
    Visit,
    Freeze,
    /// One route or both between two nodes are silent. Each still reaches the other nodes.
    Separate,
    /// A node reaches only the database.
    Isolate,
    /// A node reaches only the database, for so long that it hands its shards over.
    Exile,
    BreakConnections,
    /// A node reaches only the other nodes.
    CutOff,
    /// A node reaches nothing.
    Unplug,
    Outage,
    EndActor,
    /// A node's wall clock is set two days ahead for a while, beyond the life of each receipt.
    StepClock,
}

impl Bank {
    /// Makes trouble, mostly for the node that has `key`, and while that node handles a call.
    /// Returns the calls that the trouble has made itself.
    pub async fn make_trouble(&self, trouble: Trouble, key: &'static str) -> Vec<Call> {
        self.pause(8 * MS).await;
        let (fleet, other) = (&self.fleet, self.any_process().await);
        let victim = self.victim(key).await;
        let (node, name) = (&victim.node, victim.node.name());
        match trouble {
            Trouble::Kill => {
                let was_ending = victim.is_ending.swap(true, SeqCst);
                match self.pick(&[true, true, false]) {
                    true => node.kill(),
                    false => node.crash(),
                }
                if !was_ending {
                    self.replace(&victim).await;
                }
            }
            Trouble::Shutdown => {
                if self.shut_down(&victim).await {
                    self.replace(&victim).await;
                }
            }
            Trouble::Visit if self.processes().len() > 5 => {}
            Trouble::Visit => {
                let visitor = self.start(&self.new_machine(), Role::Host).await;
                self.pause(3 * SECOND).await;
                self.shut_down(&visitor).await;
            }
            Trouble::Freeze => {
                node.freeze();
                self.last().await;
                node.thaw();
                return vec![self.query_after_thaw(&victim, key).await];
            }
            Trouble::Separate | Trouble::BreakConnections if other.node.name() == name => {}
            Trouble::Separate => {
                let routes = [node.route_to(&other.node), other.node.route_to(node)];
                let routes = &routes[self.pick(&[0..1, 1..2, 0..2])];
                routes.iter().for_each(|route| route.silence());
                self.last().await;
                routes.iter().for_each(|route| route.heal());
            }
            Trouble::BreakConnections => node.route_to(&other.node).cut(),
            Trouble::Isolate => {
                fleet.sim.partition([node]);
                self.last().await;
                fleet.sim.heal();
            }
            Trouble::Exile => {
                fleet.sim.partition([node]);
                fleet.sleep(8 * SECOND).await;
                self.last().await;
                fleet.sim.heal();
            }
            Trouble::StepClock => {
                node.set_time(node.time() + 48 * HOUR);
                self.last().await;
                node.set_time(node.time() - 48 * HOUR);
            }
            Trouble::CutOff => {
                fleet.database.set_cut_off(name, true);
                self.last().await;
                fleet.database.set_cut_off(name, false);
            }
            Trouble::Unplug => {
                fleet.sim.partition([node]);
                fleet.database.set_cut_off(name, true);
                self.last().await;
                fleet.database.set_cut_off(name, false);
                self.pause(SECOND).await;
                fleet.sim.heal();
            }
            Trouble::Outage => {
                fleet.database.set_down(true);
                self.last().await;
                fleet.database.set_down(false);
            }
            Trouble::EndActor => match self.pick(&[true, true, false]) {
                true => victim.accounts.get(key).kill(),
                false => victim.accounts.get(key).stop(),
            },
        }
        Vec::new()
    }

    /// Queries a node that may not know yet that it was taken over.
    async fn query_after_thaw(&self, process: &Process, key: &'static str) -> Call {
        let (account, begun) = (process.accounts.get(key), self.fleet.sim.steps());
        let read = async move { account.read().timeout(SECOND).await.map(|state| state.log) };
        let answer = Answer::of(process.node.spawn(read).await);
        Call {
            key,
            number: u32::MAX,
            is_query: true,
            begun,
            ended: self.fleet.sim.steps(),
            answer,
        }
    }

    async fn victim(&self, key: &str) -> Process {
        let any = self.any_process().await;
        let owner = self.whereabouts.of(key);
        let is_owner = |process: &Process| Some(process.node.name()) == owner.as_deref();
        match self.processes().into_iter().find(is_owner) {
            Some(owner) if self.pick(&[true, true, true, false]) => owner,
            _ => any,
        }
    }

    /// Waits for less than the failure timeout, for about that long, or for longer.
    async fn last(&self) {
        let timeout = self.fleet.failure_timeout;
        let least = self.pick(&[0.0, 1.0, 1.5, 1.5]);
        self.fleet.sleep(timeout.mul_f64(least)).await;
        self.pause(timeout).await;
    }

    /// Returns false if another trouble is ending the process.
    async fn shut_down(&self, process: &Process) -> bool {
        if process.is_ending.swap(true, SeqCst) {
            return false;
        }
        let system = process.system.clone();
        // The result does not matter: the database may be away, or the process be killed.
        process
            .node
            .spawn(async move { drop(system.shutdown().await) });
        let has_ended = || process.system.has_ended();
        let fleet = &self.fleet;
        fleet.until("the shutdown", 90 * SECOND, has_ended).await;
        true
    }

    async fn replace(&self, ended: &Process) {
        self.pause(self.pick(&[MS, 2 * SECOND])).await;
        // The simulated database has no clock, so a process would keep the time at which it has joined.
        let is_clock_stepped = ended.node.time() > self.fleet.sim.time() + 24 * HOUR;
        let name = match self.pick(&[true, false]) && !is_clock_stepped {
            true => ended.node.name().to_owned(),
            false => self.new_machine(),
        };
        self.start(&name, ended.role).await;
    }
}
