//! Many actors around one broker. On a fast machine a runner then keeps ready actors to itself for a
//! while, and none of them may be starved or lost. The runtime's unit tests force each such pause.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use zctor::prelude::*;

use super::multi_thread;
use crate::support::{Gate, eventually, within};

#[actor]
enum Member {
    /// Makes the receiver the broker, which answers its visitors in groups.
    Visit(MemberHandle),
    Welcome(MemberHandle),
    Block(Gate),
}

#[derive(Default)]
struct MemberState {
    visitors: Vec<MemberHandle>,
    visits: Arc<AtomicU64>,
}

#[handlers]
impl MemberActor for MemberState {
    fn visit(&mut self, visitor: MemberHandle, ctx: &mut Context<Member>) {
        self.visitors.push(visitor);
        if self.visitors.len() == 3 {
            for visitor in self.visitors.drain(..) {
                visitor.welcome(ctx.handle()).or_drop();
            }
        }
    }
    fn welcome(&mut self, broker: MemberHandle, ctx: &mut Context<Member>) {
        self.visits.fetch_add(1, SeqCst);
        broker.visit(ctx.handle()).or_drop();
    }
    fn block(&mut self, gate: Gate) {
        gate.pass();
    }
}

type Visitor = (MemberHandle, Arc<AtomicU64>);

fn crowd(system: &System) -> [Visitor; 30] {
    let broker = Member::spawn(system, MemberState::default());
    std::array::from_fn(|_| {
        let state = MemberState::default();
        let visits = Arc::clone(&state.visits);
        let member = Member::spawn(system, state);
        broker.visit(member.clone()).unwrap();
        (member, visits)
    })
}

fn expect_progress(crowd: &[Visitor]) {
    let before: Vec<_> = crowd.iter().map(|it| it.1.load(SeqCst)).collect();
    for ((_, visits), before) in crowd.iter().zip(before) {
        eventually("a member visits the broker", || {
            visits.load(SeqCst) > before + 50
        });
    }
}

#[test]
fn crowd_continues_while_one_member_blocks_and_exits_with_the_runtime() {
    within(120, || {
        let runtime = multi_thread(2);
        let system = runtime.block_on(async { System::builder().on_tokio().quiet().build() });
        let system = system.unwrap();
        let crowd = crowd(&system);
        for _ in 0..10 {
            expect_progress(&crowd);
            let gate = Gate::default();
            crowd[0].0.block(gate.clone()).unwrap();
            gate.await_arrival();
            expect_progress(&crowd[1..]);
            gate.open();
        }
        drop(runtime);
        for (member, _) in &crowd {
            let reason = member.stopped().wait().unwrap();
            assert!(matches!(reason, zctor::ExitReason::Shutdown), "{reason}");
        }
    });
}
