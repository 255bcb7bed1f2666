//! A concurrent stop works in turns: the work between two turns of a neighbour, counted in calls
//! of the allocator, does not grow with the number of children.

use std::future::poll_fn;
use std::pin::pin;

use zctor::prelude::*;

use crate::heap;
use crate::large_supervisors::in_fixed_order;
use crate::support::alone;

#[actor]
enum Member {
    #[reply(())]
    Breed(usize),
    /// Stops a parent of so many children, and returns the most work between two turns.
    #[reply(usize)]
    Watch(usize),
}

struct MemberState;

#[handlers]
impl MemberActor for MemberState {
    fn breed(&mut self, value: usize, ctx: &mut Context<Member>) {
        for _ in 0..value {
            let child = Member::child(MemberState).stops_concurrently();
            ctx.spawn_child(child).unwrap();
        }
    }

    async fn watch(&mut self, value: usize, ctx: &mut Context<Member>) -> usize {
        let parent = Member::spawn(&ctx.system(), MemberState);
        // In small steps, so that the starts of the children are not counted below.
        for _ in 0..value / 100 {
            parent.breed(100).await.unwrap();
        }
        ctx.system()
            .sleep(std::time::Duration::from_millis(1))
            .await;
        parent.stop();
        let mut stopped = pin!(parent.stopped());
        let (mut most, mut before) = (0, heap::calls());
        poll_fn(|cx| {
            most = most.max(heap::calls() - before);
            let polled = stopped.as_mut().poll(cx);
            cx.waker().wake_by_ref();
            before = heap::calls();
            polled
        })
        .await;
        most
    }
}

#[test]
fn more_concurrent_children_bring_no_more_work_between_turns() {
    alone(60, || {
        let [few, many] = [1_000, 100_000].map(|size| {
            let sim = in_fixed_order();
            let system = sim.system();
            let neighbour = Member::spawn(system, MemberState);
            let most = neighbour.watch(size).wait().unwrap();
            assert_eq!(system.actor_count(), 1);
            system.shutdown().wait().unwrap();
            most
        });
        assert!(many <= 2 * few + 100, "{few} and {many}");
    });
}
