//! Remote children whose mailbox is full of held messages, or closed for a while.

use zctor::prelude::*;
use zctor_cluster::Cluster;

use super::net::{SECOND, simulate};

#[actor(remote, mailbox = 4)]
enum Gate {
    Job,
    #[priority(high)]
    Open,
    #[reply(u32)]
    Done,
}

#[derive(Default)]
struct Jobs {
    is_open: bool,
    done: u32,
}

#[handlers]
impl GateActor for Jobs {
    fn ready(&self, next: GateKind) -> bool {
        self.is_open || next != GateKind::Job
    }

    fn job(&mut self) {
        self.done += 1;
    }

    fn open(&mut self) {
        self.is_open = true;
    }

    fn done(&mut self) -> u32 {
        self.done
    }

    async fn on_stop(&mut self, ctx: &mut Context<Gate>) {
        ctx.system().sleep(SECOND).await;
    }
}

#[supervisor]
enum Yard {
    #[child]
    Gate(Gate),
}

/// The node of a supervisor whose child is on `b`, or None for a local child.
struct Site(Option<Cluster>);

impl YardChildren for Site {
    fn gate(&mut self, _: &YardHandle) -> Child<Gate> {
        match &self.0 {
            Some(node) => node.child_on("b", "gate", ()),
            None => Gate::child(Jobs::default()),
        }
    }
}

fn yard(node: &Cluster) -> YardHandle {
    Yard::start(node.system(), Site(Some(node.clone())))
        .wait()
        .unwrap()
}

fn offer(node: &Cluster) {
    node.register_kind::<Gate, ()>("gate", |system, ()| Gate::spawn(system, Jobs::default()))
        .unwrap();
}

#[test]
fn high_priority_passes_held_mail_that_fills_the_mailbox() {
    simulate(|net, a, b| {
        offer(b);
        for yard in [a, b].map(yard) {
            for _ in 0..4 {
                yard.gate().job().wait()?;
                net.pass(SECOND / 4);
            }
            assert!(yard.gate().job().try_now().unwrap_err().is_full());
            yard.gate().open()?;
            assert_eq!(yard.gate().done().timeout(SECOND).wait()?, 4);
        }
        Ok(())
    });
}

#[test]
fn child_that_is_full_of_held_mail_stops() {
    simulate(|net, a, b| {
        offer(b);
        for (node, is_paced) in [(a, true), (a, false), (b, true), (b, false)] {
            let yard = yard(node);
            let gate = yard.gate();
            for _ in 0..4 {
                gate.job().wait()?;
                net.pass(SECOND / 4 * u32::from(is_paced));
            }
            yard.stop();
            net.pass(SECOND * 2);
            assert!(!gate.is_alive());
            assert_eq!(b.system().actor_count(), 0);
        }
        Ok(())
    });
}

#[test]
fn child_stops_although_its_proxy_has_more_held_mail_than_its_actor_takes() {
    simulate(|net, a, b| {
        offer(b);
        for (node, jobs) in [(a, 6), (a, 12), (b, 6), (b, 12)] {
            let builder = node.pool::<Gate>("gate", ()).size(1).mailbox(16);
            let pool = builder.spawn(node.system())?;
            let gate = pool.next();
            for _ in 0..jobs {
                gate.job().wait()?;
                net.pass(SECOND / 4);
            }
            pool.stop();
            net.pass(SECOND * 2);
            assert!(!gate.is_alive());
            assert_eq!(gate.stats().dropped(), jobs);
            assert_eq!(b.system().actor_count(), 0);
        }
        Ok(())
    });
}

#[test]
fn mail_for_a_closed_target_waits_until_its_own_supervisor_has_restarted_it() {
    simulate(|net, a, b| {
        let owner = Yard::start(b.system(), Site(None)).wait()?;
        let target = owner.gate();
        b.register_kind::<Gate, ()>("gate", move |_, ()| {
            target.stop();
            target.clone()
        })?;
        let yard = yard(a);
        yard.gate().job().wait()?;
        yard.gate().open()?;
        net.pass(SECOND * 3);
        assert_eq!(yard.gate().done().timeout(SECOND).wait()?, 1);
        assert_eq!(yard.gate().dropped(), 0);
        owner.stop();
        Ok(())
    });
}
