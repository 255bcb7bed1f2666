//! Messages that a handler forwards to another actor, or pipes, arrive in the order in which it did
//! so.

use std::time::Duration;

use crate::executors;
use crate::support::{Gate, within};
use zctor::prelude::*;
use zctor::sim::Sim;

#[actor]
enum Store {
    #[reply(())]
    Put(u32),
    #[idempotent]
    #[reply(())]
    Keep(u32),
    #[reply(())]
    #[limit(1, per = "1s", overflow = wait)]
    Rarely(u32),
    Wait(Gate),
    #[reply(Vec<u32>)]
    All,
}

#[derive(Default)]
struct Shelf(Vec<u32>);

#[handlers]
impl StoreActor for Shelf {
    fn put(&mut self, value: u32) {
        self.0.push(value);
    }
    fn keep(&mut self, value: u32) {
        self.0.push(value);
    }
    fn rarely(&mut self, value: u32) {
        self.0.push(value);
    }
    fn wait(&mut self, value: Gate) {
        value.pass();
    }
    fn all(&self) -> Vec<u32> {
        self.0.clone()
    }
}

/// A store whose senders wait for room.
#[actor(mailbox = 4)]
enum Narrow {
    #[reply(())]
    Put(u32),
    Wait(Gate),
    #[priority(high)]
    #[reply(Vec<u32>)]
    All,
}

#[handlers]
impl NarrowActor for Shelf {
    fn put(&mut self, value: u32) {
        self.0.push(value);
    }
    fn wait(&mut self, value: Gate) {
        value.pass();
    }
    fn all(&self) -> Vec<u32> {
        self.0.clone()
    }
}

/// Forwards its asks.
#[actor]
enum Desk {
    #[reply((), deferred)]
    Put(u32),
    #[reply((), deferred)]
    Keep(u32),
    #[reply((), deferred)]
    Rarely(u32),
    #[reply((), deferred)]
    Squeeze(u32),
    /// Returns how many messages the store has after the handler has piped one, without and with
    /// `send()`.
    #[reply((usize, usize))]
    Pipe,
    PipeAll(u32),
    Own(u32),
    #[internal]
    Piped(Result<(), AskError>),
    #[internal]
    Noted(u32),
    #[reply(Vec<u32>)]
    Notes,
}

struct Clerk {
    store: StoreHandle,
    narrow: NarrowHandle,
    notes: Vec<u32>,
}

#[handlers]
impl DeskActor for Clerk {
    fn put(&mut self, value: u32, reply: Reply<()>) {
        self.store.put(value).forward(reply);
    }
    fn keep(&mut self, value: u32, reply: Reply<()>) {
        self.store.keep(value).forward(reply);
    }
    fn rarely(&mut self, value: u32, reply: Reply<()>) {
        self.store.rarely(value).forward(reply);
    }
    fn squeeze(&mut self, value: u32, reply: Reply<()>) {
        self.narrow.put(value).forward(reply);
    }
    fn pipe(&mut self, ctx: &mut Context<Desk>) -> (usize, usize) {
        ctx.pipe(self.store.put(1), Desk::Piped);
        let lazy = self.store.queued();
        ctx.pipe(self.store.put(2).send(), Desk::Piped);
        (lazy, self.store.queued())
    }
    fn pipe_all(&mut self, value: u32, ctx: &mut Context<Desk>) {
        for number in 0..value {
            ctx.pipe(self.store.put(number).send(), Desk::Piped);
        }
    }
    fn own(&mut self, value: u32, ctx: &mut Context<Desk>) -> Result<(), Failure> {
        for number in 0..value {
            ctx.send(Desk::Noted(number))?;
        }
        Ok(())
    }
    fn piped(&mut self, _: Result<(), AskError>) {}
    fn noted(&mut self, value: u32) {
        self.notes.push(value);
    }
    fn notes(&self) -> Vec<u32> {
        self.notes.clone()
    }
}

struct House {
    store: StoreHandle,
    narrow: NarrowHandle,
    desk: DeskHandle,
}

fn house(system: &System) -> House {
    let store = Store::spawn(system, Shelf::default());
    let narrow = Narrow::spawn(system, Shelf::default());
    let clerk = Clerk {
        store: store.clone(),
        narrow: narrow.clone(),
        notes: Vec::new(),
    };
    let desk = Desk::spawn(system, clerk);
    House {
        store,
        narrow,
        desk,
    }
}

fn first(count: u32) -> Vec<u32> {
    (0..count).collect()
}

#[test]
fn forwarded_asks_arrive_in_order() {
    const COUNT: u32 = 30_000;
    within(120, || {
        let system = executors::builder_with(4).build().unwrap();
        let House { store, desk, .. } = house(&system);
        let asks = (0..COUNT).map(|number| match number % 2 {
            0 => desk.put(number).send(),
            _ => desk.keep(number).send(),
        });
        for ask in asks.collect::<Vec<_>>() {
            ask.wait().unwrap();
        }
        assert!(store.all().wait().unwrap() == first(COUNT));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn forwarded_asks_that_wait_for_room_arrive_in_order() {
    const COUNT: u32 = 10_000;
    within(120, || {
        let system = executors::builder_with(4).build().unwrap();
        let House { narrow, desk, .. } = house(&system);
        let asks: Vec<_> = (0..COUNT)
            .map(|number| desk.squeeze(number).send())
            .collect();
        for ask in asks {
            ask.wait().unwrap();
        }
        assert!(narrow.all().wait().unwrap() == first(COUNT));
        system.shutdown().wait().unwrap();
    });
}

/// Forwards its asks to one actor.
#[actor]
enum Front {
    #[reply((), deferred)]
    Put(u32),
    #[reply(())]
    Ping,
}

/// Asks before and behind it arrive all the same.
#[test]
fn forwarded_ask_leaves_the_queue_after_its_timeout() {
    struct Runner(NarrowHandle);
    #[handlers]
    impl FrontActor for Runner {
        fn put(&mut self, value: u32, reply: Reply<()>) {
            let ask = self.0.put(value);
            match value % 2 {
                0 => ask.forward(reply),
                _ => ask.timeout(Duration::from_millis(1)).forward(reply),
            }
        }
        fn ping(&self) {}
    }
    within(60, || {
        let system = executors::system();
        let House { narrow, .. } = house(&system);
        let hasty = Front::spawn(&system, Runner(narrow.clone()));
        let gate = Gate::default();
        narrow.wait(gate.clone()).wait().unwrap();
        gate.await_arrival();
        let asks: Vec<_> = (0..20).map(|number| hasty.put(number).send()).collect();
        let (late, in_time): (Vec<_>, Vec<_>) = asks
            .into_iter()
            .enumerate()
            .partition(|(number, _)| number % 2 == 1);
        for (_, ask) in late {
            assert!(ask.wait().unwrap_err().is_timeout());
        }
        gate.open();
        for (_, ask) in in_time {
            ask.wait().unwrap();
        }
        let even: Vec<_> = (0..20).step_by(2).collect();
        assert_eq!(narrow.all().wait().unwrap(), even);
        system.shutdown().wait().unwrap();
    });
}

/// Without a loop, the drop of so many queued tasks would recurse, and overflow the stack.
#[test]
fn shutdown_drops_many_queued_forwarded_asks() {
    #[actor(mailbox = 1)]
    enum Stuck {
        #[reply(())]
        Put(u32),
    }
    struct Never;
    #[handlers]
    impl StuckActor for Never {
        async fn put(&mut self, _: u32) {
            std::future::pending().await
        }
    }
    struct Door(StuckHandle);
    #[handlers]
    impl FrontActor for Door {
        fn put(&mut self, value: u32, reply: Reply<()>) {
            self.0.put(value).forward(reply);
        }
        fn ping(&self) {}
    }
    within(60, || {
        let builder = executors::builder_with(2).stack_size(256 << 10).quiet();
        let limit = Duration::from_millis(10);
        let system = builder.shutdown_limit(limit).build().unwrap();
        let front = Front::spawn(&system, Door(Stuck::spawn(&system, Never)));
        let asks: Vec<_> = (0..20_000).map(|number| front.put(number).send()).collect();
        front.ping().wait().unwrap();
        assert!(system.shutdown().wait().is_err(), "one had to be killed");
        for ask in asks {
            assert!(ask.wait().is_err());
        }
    });
}

#[test]
fn forwarded_asks_that_wait_for_a_permit_arrive_in_order() {
    within(60, || {
        for seed in 0..200 {
            let sim = Sim::new(seed);
            let House { store, desk, .. } = house(sim.system());
            let asks: Vec<_> = (0..8).map(|number| desk.rarely(number).send()).collect();
            // This message does not wait.
            sim.block_on(desk.put(100)).unwrap().unwrap();
            for ask in asks {
                sim.block_on(ask).unwrap().unwrap();
            }
            let mut all = sim.block_on(store.all()).unwrap().unwrap();
            let place = all.iter().position(|number| *number == 100).unwrap();
            assert!(place <= 1, "{all:?}");
            all.remove(place);
            assert_eq!(all, first(8));
            assert_eq!(sim.elapsed(), Duration::from_secs(7));
        }
    });
}

#[test]
fn piped_ask_is_queued_at_its_first_poll_unless_it_was_sent() {
    within(60, || {
        let sim = Sim::new(1);
        let House { store, desk, .. } = house(sim.system());
        assert_eq!(sim.block_on(desk.pipe()).unwrap().unwrap(), (0, 1));
        sim.run_until_idle();
        assert_eq!(sim.block_on(store.all()).unwrap().unwrap(), [2, 1]);
    });
}

#[test]
fn piped_sent_asks_arrive_in_order() {
    within(60, || {
        let system = executors::builder_with(4).build().unwrap();
        let House { store, desk, .. } = house(&system);
        desk.pipe_all(10_000).unwrap();
        desk.notes().wait().unwrap();
        assert!(store.all().wait().unwrap() == first(10_000));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn messages_to_itself_arrive_in_order() {
    within(60, || {
        let sim = Sim::new(1);
        let House { desk, .. } = house(sim.system());
        desk.own(50).unwrap();
        sim.run_until_idle();
        assert_eq!(sim.block_on(desk.notes()).unwrap().unwrap(), first(50));
    });
}
