//! Deadlocks of asks: a wait that closes a cycle returns `Deadlock` with the names of its actors.
//! Other waits are never reported.

use crate::executors;
use crate::support::within;
use std::future::{Future, poll_fn};
use std::pin::pin;
use std::task::Poll;
use std::thread;
use std::time::Duration;
use zctor::ActorId;
use zctor::prelude::*;
use zctor::sending::{Undelivered, WaitCycle};

/// Knows other nodes, and asks them as it is told.
#[actor]
enum Node {
    Meet {
        others: Vec<NodeHandle>,
    },
    #[reply(u32)]
    Plain,
    /// Asks the first of `route` to do the same with the rest.
    #[reply(Result<u32, WaitCycle>)]
    Walk {
        route: Vec<usize>,
    },
    /// Walks two routes at the same time.
    #[reply([Result<u32, WaitCycle>; 2])]
    Both {
        one: Vec<usize>,
        two: Vec<usize>,
    },
    /// Keeps the reply until `Release`.
    #[reply(u32, deferred)]
    Keep,
    Release,
    /// Lets a thread reply, and asks the other node meanwhile.
    #[reply(u32, deferred)]
    PassOn {
        to: usize,
    },
    /// Asks the other node, and tells it to ask back, which it does after it has replied.
    #[reply(u32)]
    Cross {
        other: usize,
    },
    Back {
        other: usize,
    },
    /// Lets the other node reply.
    #[reply(u32, deferred)]
    Forward {
        to: usize,
    },
}

#[derive(Default)]
struct Known {
    others: Vec<NodeHandle>,
    kept: Vec<Reply<u32>>,
}

impl Known {
    async fn walk(&self, mut route: Vec<usize>) -> Result<u32, WaitCycle> {
        if route.is_empty() {
            return Ok(0);
        }
        let next = self.others[route.remove(0)].clone();
        match next.walk(route).await {
            Ok(answer) => answer.map(|steps| steps + 1),
            Err(AskError::Deadlock { cycle, .. }) => Err(cycle),
            Err(other) => panic!("{other}"),
        }
    }
}

#[handlers]
impl NodeActor for Known {
    fn meet(&mut self, others: Vec<NodeHandle>) {
        self.others = others;
    }
    fn plain(&self) -> u32 {
        7
    }
    async fn walk(&mut self, route: Vec<usize>) -> Result<u32, WaitCycle> {
        Known::walk(self, route).await
    }
    async fn both(&mut self, one: Vec<usize>, two: Vec<usize>) -> [Result<u32, WaitCycle>; 2] {
        let (mut one, mut two) = (pin!(Known::walk(self, one)), pin!(Known::walk(self, two)));
        let (mut first, mut second) = (None, None);
        poll_fn(move |cx| {
            for (future, answer) in [(&mut one, &mut first), (&mut two, &mut second)] {
                if answer.is_none()
                    && let Poll::Ready(ready) = future.as_mut().poll(cx)
                {
                    *answer = Some(ready);
                }
            }
            match (&first, &second) {
                (Some(first), Some(second)) => Poll::Ready([first.clone(), second.clone()]),
                _ => Poll::Pending,
            }
        })
        .await
    }
    fn keep(&mut self, reply: Reply<u32>) {
        self.kept.push(reply);
    }
    fn release(&mut self) {
        self.kept.drain(..).for_each(|reply| reply.send(1));
    }
    async fn pass_on(&mut self, to: usize, reply: Reply<u32>) {
        thread::spawn(move || {
            thread::sleep(Duration::from_millis(20));
            reply.send(5);
        });
        assert_eq!(self.others[to].plain().await.unwrap(), 7);
    }
    async fn cross(&mut self, other: usize, ctx: &mut Context<Node>) -> u32 {
        let back = self.others.iter().position(|node| node.id() == ctx.id());
        let answer = self.others[other].plain().send();
        self.others[other].back(back.unwrap()).unwrap();
        answer.await.unwrap()
    }
    async fn back(&mut self, other: usize) {
        assert_eq!(self.others[other].plain().await.unwrap(), 7);
    }
    fn forward(&mut self, to: usize, reply: Reply<u32>) {
        self.others[to].plain().forward(reply);
    }
}

fn nodes(count: usize) -> (System, Vec<NodeHandle>) {
    let system = executors::builder_with(2).build().unwrap();
    let nodes = group(&system, count);
    (system, nodes)
}

fn group(system: &System, count: usize) -> Vec<NodeHandle> {
    let nodes: Vec<_> = (0..count)
        .map(|_| Node::spawn(system, Known::default()))
        .collect();
    for node in &nodes {
        node.meet(nodes.clone()).unwrap();
    }
    nodes
}

/// Returns groups that do not know one another. Each deadlock takes a second, so tests form many side by side.
fn groups(groups: usize, count: usize) -> (System, Vec<Vec<NodeHandle>>) {
    let system = executors::builder_with(2).build().unwrap();
    let groups = (0..groups).map(|_| group(&system, count)).collect();
    (system, groups)
}

/// Asserts that the cycle has exactly these two actors. Either may have closed it.
#[track_caller]
fn assert_is_between(cycle: &WaitCycle, actors: [ActorId; 2]) {
    let mut names = names(cycle);
    names.sort_unstable();
    assert_eq!(names, actors.map(ActorId::get));
}

fn names(cycle: &WaitCycle) -> Vec<u64> {
    cycle.actors().map(|actor| actor.id().get()).collect()
}

#[test]
fn actor_that_asks_itself_gets_deadlock() {
    within(10, || {
        let (_system, nodes) = nodes(1);
        let cycle = nodes[0].walk(vec![0]).wait().unwrap().unwrap_err();
        assert_eq!(
            cycle.to_string(),
            "Node#1 waits for Node#1 to answer `Walk`"
        );
    });
}

#[test]
fn actors_that_ask_each_other_get_deadlock() {
    within(10, || {
        let (_system, pairs) = groups(1_000, 2);
        let walks = Vec::from_iter(pairs.iter().map(|it| it[0].walk(vec![1, 0]).send()));
        for (nodes, walk) in pairs.iter().zip(walks) {
            let cycle = walk.wait().unwrap().unwrap_err();
            assert_is_between(&cycle, [nodes[0].id(), nodes[1].id()]);
            let next = nodes[0].walk(vec![1]).wait().unwrap();
            assert_eq!(next, Ok(1), "and all go on");
        }
    });
}

#[test]
fn cycle_of_many_actors_returns_deadlock() {
    within(20, || {
        let (_system, nodes) = nodes(30);
        let route: Vec<_> = (1..30).chain([4]).collect();
        let cycle = nodes[0].walk(route).wait().unwrap().unwrap_err();
        assert_eq!(cycle.actors().len(), 26, "{cycle}");
        let mut names = names(&cycle);
        names.sort_unstable();
        assert_eq!(names, (5..=30).collect::<Vec<_>>());
    });
}

#[test]
fn chain_of_asks_is_no_deadlock() {
    within(20, || {
        let (_system, nodes) = nodes(40);
        for _ in 0..50 {
            let answer = nodes[0].walk((1..40).collect()).wait().unwrap();
            assert_eq!(answer, Ok(39));
        }
    });
}

#[test]
fn alternating_asks_are_no_deadlock() {
    within(20, || {
        let (_system, groups) = groups(500, 4);
        let both = |nodes: &Vec<NodeHandle>| nodes[0].both(vec![1, 0], vec![2, 3]).send();
        for (nodes, both) in groups.iter().zip(Vec::from_iter(groups.iter().map(both))) {
            let [one, two] = both.wait().unwrap();
            assert_is_between(&one.unwrap_err(), [nodes[0].id(), nodes[1].id()]);
            assert_eq!(two, Ok(2));
        }
    });
}

#[test]
fn deferred_and_forwarded_replies_are_no_deadlock() {
    within(20, || {
        let (_system, nodes) = nodes(3);
        for _ in 0..10 {
            // 1 waits for 2, which waits for 1, but a thread will reply to 1.
            let answer = nodes[1].pass_on(0).send();
            assert_eq!(answer.wait().unwrap(), 5);
        }
        let kept = nodes[1].keep().send();
        assert_eq!(nodes[0].walk(vec![1]).wait().unwrap(), Ok(1));
        nodes[1].release().unwrap();
        assert_eq!(kept.wait().unwrap(), 1);
        assert_eq!(nodes[1].forward(2).wait().unwrap(), 7);
        assert_eq!(nodes[1].forward(1).wait().unwrap(), 7, "itself, but later");
    });
}

/// Another thread will reply, while the actor that passed the reply on asks back.
#[test]
fn actor_that_passed_its_reply_to_a_thread_may_ask_back() {
    #[actor]
    enum Partner {
        #[reply(u32)]
        Start { back: PartnerHandle },
        #[reply(u32)]
        More,
        #[reply(u32, deferred)]
        Work { front: PartnerHandle },
    }
    struct Desk;
    #[handlers]
    impl PartnerActor for Desk {
        async fn start(&mut self, back: PartnerHandle, ctx: &mut Context<Partner>) -> u32 {
            back.work(ctx.handle()).await.unwrap()
        }
        fn more(&mut self) -> u32 {
            2
        }
        async fn work(&mut self, front: PartnerHandle, reply: Reply<u32>) {
            thread::spawn(move || {
                thread::sleep(Duration::from_millis(20));
                reply.send(1);
            });
            assert_eq!(front.more().await.unwrap(), 2);
        }
    }
    within(10, || {
        let system = executors::system();
        let (front, back) = (Partner::spawn(&system, Desk), Partner::spawn(&system, Desk));
        assert_eq!(front.start(back.clone()).wait().unwrap(), 1);
        back.stop();
        assert!(back.stopped().wait().unwrap().is_orderly());
    });
}

/// The replying actor asks back at once, before its reply has arrived.
#[test]
fn sent_reply_is_no_deadlock() {
    within(60, || {
        let (_system, nodes) = nodes(6);
        let threads: Vec<_> = (0..3)
            .map(|pair| {
                let nodes = nodes.clone();
                thread::spawn(move || {
                    for _ in 0..5_000 {
                        let (one, other) = (2 * pair, 2 * pair + 1);
                        assert_eq!(nodes[one].cross(other).wait().unwrap(), 7);
                        assert_eq!(nodes[other].plain().wait().unwrap(), 7);
                    }
                })
            })
            .collect();
        threads
            .into_iter()
            .for_each(|thread| thread.join().unwrap());
    });
}

/// Random asks, with and without cycles: all of them end, and each reported cycle existed.
#[test]
fn random_asks_all_end() {
    within(120, || {
        let (_system, groups) = groups(500, 8);
        thread::scope(|scope| {
            for seed in 0..4 {
                let groups = &groups;
                scope.spawn(move || {
                    let mut random = fastrand::Rng::with_seed(seed);
                    let walks = groups.iter().chain(groups).map(|nodes| {
                        let length = random.usize(1..5);
                        let route = (0..length).map(|_| random.usize(0..8)).collect();
                        (length, nodes[random.usize(0..8)].walk(route).send())
                    });
                    for (length, walk) in Vec::from_iter(walks) {
                        match walk.wait().unwrap() {
                            Ok(steps) => assert_eq!(steps as usize, length),
                            Err(cycle) => assert!(cycle.actors().len() <= 8),
                        }
                    }
                });
            }
        });
    });
}

/// Two actors with full mailboxes wait for each other.
#[test]
fn senders_to_each_others_full_mailboxes_get_deadlock() {
    #[actor(mailbox = 1)]
    enum Pipe {
        Meet {
            other: PipeHandle,
        },
        /// Sends until the other mailbox is full, and returns the result of the last tell.
        Pour {
            report: std::sync::mpsc::Sender<(Undelivered, String, usize)>,
        },
        Drop,
    }
    #[derive(Default)]
    struct Tank(Option<PipeHandle>);
    #[handlers]
    impl PipeActor for Tank {
        fn meet(&mut self, other: PipeHandle) {
            self.0 = Some(other);
        }
        async fn pour(&mut self, report: std::sync::mpsc::Sender<(Undelivered, String, usize)>) {
            let other = self.0.clone().unwrap();
            loop {
                if let Err(error) = other.drop().await {
                    let cycle = error.cycle().unwrap().actors().len();
                    report
                        .send((error.reason(), error.to_string(), cycle))
                        .unwrap();
                    assert!(matches!(error.into_message(), Pipe::Drop));
                    return;
                }
            }
        }
        fn drop(&mut self) {}
    }
    within(20, || {
        let system = executors::builder_with(2).build().unwrap();
        let pairs = (0..200).map(|_| {
            let one = Pipe::spawn(&system, Tank::default());
            let two = Pipe::spawn(&system, Tank::default());
            one.meet(two.clone()).wait().unwrap();
            two.meet(one.clone()).wait().unwrap();
            let (report, reports) = std::sync::mpsc::channel();
            one.pour(report.clone()).wait().unwrap();
            two.pour(report).wait().unwrap();
            reports
        });
        for reports in Vec::from_iter(pairs) {
            // Both get an error, and neither hangs.
            let reports: Vec<_> = reports.into_iter().collect();
            assert_eq!(reports.len(), 2);
            for (reason, text, cycle) in reports {
                assert_eq!((reason, cycle), (Undelivered::Deadlock, 2));
                assert!(text.contains("to have room for `Drop`"), "{text}");
            }
        }
    });
}

/// An ask that the state keeps after its handler has returned is no wait.
#[test]
fn ask_kept_after_its_handler_is_no_deadlock() {
    #[actor]
    enum Odd {
        /// Polls an ask once, keeps it, and awaits another future.
        Leave,
        #[reply(u32)]
        One,
        Rest {
            begun: oneshot::Sender<()>,
            woken: oneshot::AsyncReceiver<()>,
        },
        #[reply(u32)]
        Collect,
    }
    #[derive(Default)]
    struct Drawer(Option<zctor::Ask<Odd, u32>>);
    #[handlers]
    impl OddActor for Drawer {
        async fn leave(&mut self, ctx: &mut Context<Odd>) {
            let mut ask = ctx.handle().one();
            poll_fn(|cx| {
                assert!(pin!(&mut ask).poll(cx).is_pending());
                Poll::Ready(())
            })
            .await;
            self.0 = Some(ask);
        }
        fn one(&self) -> u32 {
            1
        }
        async fn rest(&mut self, begun: oneshot::Sender<()>, woken: oneshot::AsyncReceiver<()>) {
            begun.send(()).unwrap();
            woken.await.unwrap();
        }
        async fn collect(&mut self) -> u32 {
            self.0.take().unwrap().await.unwrap()
        }
    }
    within(10, || {
        let system = executors::system();
        let odd = Odd::spawn(&system, Drawer::default());
        for _ in 0..100 {
            let (wake, woken) = oneshot::async_channel();
            let (begun, has_begun) = oneshot::channel();
            odd.leave().unwrap();
            odd.rest(begun, woken).unwrap();
            // The kept ask is queued by then.
            has_begun.recv().unwrap();
            let collected = odd.collect().send();
            wake.send(()).unwrap();
            assert_eq!(collected.wait().unwrap(), 1);
        }
        odd.stop();
        assert!(odd.stopped().wait().unwrap().is_orderly());
    });
}

/// The system shuts down when the handler has returned, and kills no actor.
#[test]
fn handler_that_awaits_shutdown_of_its_system_gets_deadlock() {
    #[actor]
    enum Gate {
        Close(std::sync::mpsc::Sender<String>),
        #[reply(())]
        CloseOther(System),
    }
    struct Keeper;
    #[handlers]
    impl GateActor for Keeper {
        async fn close(&mut self, value: std::sync::mpsc::Sender<String>, ctx: &mut Context<Gate>) {
            let error = ctx.system().shutdown().await.unwrap_err();
            value.send(error.to_string()).unwrap();
        }
        async fn close_other(&mut self, value: System) {
            value.shutdown().await.unwrap();
        }
    }
    within(20, || {
        let system = executors::system();
        let gate = Gate::spawn(&system, Keeper);
        gate.close_other(executors::system()).wait().unwrap();
        let (tell, told) = std::sync::mpsc::channel();
        gate.close(tell).unwrap();
        let told = told.recv().unwrap();
        let circle = "Gate#1 waits for Gate#1 to stop, as its system shuts down";
        assert!(told.contains(circle), "{told}");
        assert!(gate.stopped().wait().unwrap().is_orderly());
        system.shutdown().wait().unwrap();
    });
}

/// Actors with dedicated threads may block, and get the same error.
#[test]
fn dedicated_actors_that_wait_for_each_other_get_deadlock() {
    #[actor(thread = dedicated)]
    enum Clerk {
        /// The other actor, and if it is to be asked for the same again.
        #[reply(Result<u32, WaitCycle>)]
        Sign {
            other: Option<ClerkHandle>,
            again: Option<ClerkHandle>,
        },
    }
    struct Pen;
    #[handlers]
    impl ClerkActor for Pen {
        fn sign(
            &mut self,
            other: Option<ClerkHandle>,
            again: Option<ClerkHandle>,
        ) -> Result<u32, WaitCycle> {
            let Some(other) = other else { return Ok(0) };
            match other.sign(again, None).wait() {
                Ok(answer) => answer.map(|signed| signed + 1),
                Err(AskError::Deadlock { cycle, .. }) => Err(cycle),
                Err(other) => panic!("{other}"),
            }
        }
    }
    within(20, || {
        let system = executors::system();
        let pairs = (0..50).map(|_| {
            let (one, two) = (Clerk::spawn(&system, Pen), Clerk::spawn(&system, Pen));
            let signed = one.sign(Some(two.clone()), None).wait().unwrap();
            assert_eq!(signed, Ok(1));
            let ids = [one.id(), two.id()];
            (one.sign(Some(two), Some(one.clone())).send(), ids)
        });
        for (signed, ids) in Vec::from_iter(pairs) {
            assert_is_between(&signed.wait().unwrap().unwrap_err(), ids);
        }
    });
}
