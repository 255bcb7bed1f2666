//! Batches combined with other features: `ready`, restarts of groups, monitors, timers and panics
//! in user code.

use crate::executors;
use crate::support::{rounds, within};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use zctor::Batch;
use zctor::prelude::*;
use zctor::sim::Sim;

const MS: Duration = Duration::from_millis(1);

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    fn add(&self, text: impl Into<String>) {
        self.0.lock().unwrap().push(text.into());
    }
    fn get(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }
}

// ---- `ready`

#[actor]
enum Shelf {
    #[batch(max = 10, within = "5ms")]
    Put(u32),
    #[reply(u32)]
    Take,
}

#[derive(Default)]
struct Board(Vec<u32>);

#[handlers]
impl ShelfActor for Board {
    fn ready(&self, next: ShelfKind) -> bool {
        next != ShelfKind::Take || !self.0.is_empty()
    }
    fn put(&mut self, batch: Batch<u32>) {
        self.0.extend(batch);
    }
    fn take(&mut self) -> u32 {
        self.0.pop().expect("it is ready")
    }
}

#[test]
fn held_message_is_offered_again_after_a_batch() {
    within(20, || {
        for seed in 0..rounds(1_000) {
            let sim = Sim::new(seed);
            let shelf = Shelf::spawn(sim.system(), Board::default());
            let early = shelf.take().send();
            shelf.put(7).unwrap();
            assert_eq!(sim.block_on(early).unwrap().unwrap(), 7);
            assert_eq!(sim.elapsed(), 5 * MS);
        }
    });
}

#[actor]
enum Tank {
    #[batch(max = 100, within = "1h")]
    Fill(u32),
    Put(u32),
    Empty,
}

struct Water {
    full: bool,
    log: Log,
}

#[handlers]
impl TankActor for Water {
    fn ready(&self, next: TankKind) -> bool {
        next != TankKind::Put || !self.full
    }
    fn fill(&mut self, batch: Batch<u32>) {
        self.log.add(format!("fill {}", batch.len()));
        self.full = true;
    }
    fn put(&mut self, value: u32) {
        assert!(!self.full);
        self.log.add(format!("put {value}"));
    }
    fn empty(&mut self) {
        self.log.add("empty");
        self.full = false;
    }
}

#[test]
fn message_that_closes_a_batch_waits_until_it_is_ready() {
    within(20, || {
        let (sim, log) = (Sim::new(1), Log::default());
        let water = Water {
            full: false,
            log: log.clone(),
        };
        let tank = Tank::spawn(sim.system(), water);
        tank.fill(1).unwrap();
        tank.put(2).unwrap();
        tank.put(3).unwrap();
        sim.run_until_idle();
        assert_eq!(log.get(), ["fill 1"]);
        assert_eq!(tank.queued(), 2);
        tank.empty().unwrap();
        sim.run_until_idle();
        assert_eq!(log.get()[1..], ["empty", "put 2", "put 3"]);
        // Messages that are not ready at the stop are dropped, and counted.
        tank.fill(1).unwrap();
        tank.put(4).unwrap();
        tank.stop();
        sim.block_on(tank.stopped()).unwrap();
        let stats = tank.stats();
        assert_eq!((stats.handled(), stats.dropped()), (5, 1));
        assert_eq!(stats.queued(), 0);
    });
}

#[actor]
enum Wire {
    #[batch(max = 100, within = "10ms")]
    Write(u32),
    #[priority(high)]
    Up,
    #[priority(high)]
    Down,
    #[reply(bool)]
    IsUp,
}

struct Link {
    up: bool,
    log: Log,
}

#[handlers]
impl WireActor for Link {
    fn ready(&self, next: WireKind) -> bool {
        next != WireKind::Write || self.up
    }
    fn write(&mut self, batch: Batch<u32>) {
        assert!(self.up);
        self.log.add(format!("{:?}", batch.collect::<Vec<_>>()));
    }
    fn up(&mut self) {
        self.up = true;
    }
    fn down(&mut self) {
        self.up = false;
    }
    fn is_up(&self) -> bool {
        self.up
    }
}

#[supervisor(max_restarts = 1000)]
enum Net {
    #[child]
    Wire(Wire),
}

struct Cable(Log);

impl NetChildren for Cable {
    fn wire(&mut self, _: &NetHandle) -> Child<Wire> {
        Wire::child(Link {
            up: false,
            log: self.0.clone(),
        })
    }
}

#[test]
fn batch_waits_until_it_is_ready_again() {
    within(20, || {
        for seed in 0..300 {
            let (sim, log) = (Sim::new(seed), Log::default());
            let link = Link {
                up: true,
                log: log.clone(),
            };
            let wire = Wire::spawn(sim.system(), link);
            wire.write(1).unwrap();
            sim.run_until_idle();
            wire.down().unwrap();
            wire.write(2).unwrap();
            // Messages that are ready overtake it.
            assert!(!sim.block_on(wire.is_up()).unwrap().unwrap());
            sim.advance(20 * MS);
            assert_eq!((log.get().len(), wire.queued()), (0, 2));
            wire.up().unwrap();
            sim.advance(20 * MS);
            assert_eq!(log.get().concat(), "[1][2]");
            assert_eq!(wire.stats().handled(), 5);
        }
    });
}

#[test]
fn restarted_state_is_asked_if_it_is_ready_for_the_old_batch() {
    within(20, || {
        for seed in 0..300 {
            let (sim, log) = (Sim::builder(seed).quiet().build(), Log::default());
            let net = sim.block_on(Net::start(sim.system(), Cable(log.clone())));
            let net = net.unwrap().unwrap();
            let wire = net.wire();
            wire.up().unwrap();
            wire.write(1).unwrap();
            sim.run_until_idle();
            wire.kill();
            sim.advance(100 * MS);
            assert_eq!((log.get().len(), wire.queued()), (0, 1));
            wire.up().unwrap();
            sim.advance(100 * MS);
            assert_eq!(log.get(), ["[1]"]);
        }
    });
}

// ---- failed states and group restarts

#[actor]
enum Store {
    #[batch(max = 100, within = "1h")]
    Many(u32),
    Other(u32),
}

#[handlers]
impl StoreActor for Log {
    fn many(&mut self, batch: Batch<u32>, ctx: &mut Context<Store>) {
        self.add(format!("many {}", batch.len()));
        ctx.fail(Failure::msg("broken"));
    }
    fn other(&mut self, value: u32) {
        self.add(format!("other {value}"));
    }
}

#[test]
fn failed_state_handles_no_further_batch() {
    within(20, || {
        let (sim, log) = (Sim::builder(1).quiet().build(), Log::default());
        let failing = Store::spawn(sim.system(), log.clone());
        failing.many(1).unwrap();
        failing.other(2).unwrap();
        sim.run_until_idle();
        assert_eq!(log.get(), ["many 1"]);
        let stats = failing.stats();
        assert_eq!((stats.handled(), stats.dropped()), (1, 1));
    });
}

#[actor]
enum Sibling {
    Crash,
}

struct Sister(Log);

#[handlers]
impl SiblingActor for Sister {
    fn on_start(&mut self) {
        self.0.add("sister is up");
    }
    fn crash(&mut self) -> Result<(), Failure> {
        self.0.add("sister is down");
        Err(Failure::msg("as asked"))
    }
}

struct Brother(u32, Log);

#[handlers]
impl StoreActor for Brother {
    async fn many(&mut self, batch: Batch<u32>, ctx: &mut Context<Store>) {
        let Brother(number, log) = self;
        log.add(format!("{number} begins {}", batch.len()));
        ctx.system().sleep(10 * MS).await;
        log.add(format!("{number} is done"));
    }
    fn other(&mut self, value: u32) {
        self.1.add(format!("{} other {value}", self.0));
    }
}

#[supervisor(strategy = one_for_all, max_restarts = 1000)]
enum Family {
    #[child]
    Sibling(Sibling),
    #[child]
    Slow(Store),
}

struct House(u32, Log);

impl FamilyChildren for House {
    fn sibling(&mut self, _: &FamilyHandle) -> Child<Sibling> {
        Sibling::child(Sister(self.1.clone()))
    }
    fn slow(&mut self, _: &FamilyHandle) -> Child<Store> {
        self.0 += 1;
        Store::child(Brother(self.0, self.1.clone()))
    }
}

#[test]
fn group_restart_loses_only_the_current_batch() {
    within(60, || {
        for seed in 0..300 {
            let (sim, log) = (Sim::builder(seed).quiet().build(), Log::default());
            let family = Family::start(sim.system(), House(0, log.clone()));
            let family = sim.block_on(family).unwrap().unwrap();
            let slow = family.slow();
            slow.many(1).unwrap();
            slow.other(2).unwrap();
            (3..6).for_each(|n| slow.many(n).unwrap());
            slow.other(6).unwrap();
            sim.advance(MS);
            family.sibling().crash().unwrap();
            sim.advance(100 * MS);
            let expected = [
                "sister is up",
                "1 begins 1",
                "sister is down",
                "1 is done",
                "sister is up",
                "2 other 2",
                "2 begins 3",
                "2 is done",
                "2 other 6",
            ];
            assert_eq!(log.get(), expected, "seed {seed}");
        }
    });
}

// ---- flushes

#[actor]
enum Two {
    #[batch(max = 100, within = "1h")]
    One(u32),
    #[batch(max = 100, within = "1h")]
    Other(u32),
    Crash,
}

#[handlers]
impl TwoActor for Log {
    fn one(&mut self, batch: Batch<u32>) {
        self.add(format!("one {:?}", batch.collect::<Vec<_>>()));
    }
    fn other(&mut self, batch: Batch<u32>) {
        self.add(format!("other {:?}", batch.collect::<Vec<_>>()));
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("as asked"))
    }
}

#[supervisor(max_restarts = 1000)]
enum Pair {
    #[child]
    Two(Two),
}

impl PairChildren for Log {
    fn two(&mut self, _: &PairHandle) -> Child<Two> {
        Two::child(self.clone())
    }
}

#[test]
fn flush_waits_behind_another_batch() {
    within(20, || {
        let (sim, log) = (Sim::new(1), Log::default());
        let two = Two::spawn(sim.system(), log.clone());
        two.one(1).unwrap();
        two.other(2).unwrap();
        two.flush_other().unwrap();
        sim.run_until_idle();
        assert_eq!(log.get(), ["one [1]", "other [2]"]);
    });
}

#[test]
fn flush_survives_a_restart() {
    within(20, || {
        for seed in 0..300 {
            let (sim, log) = (Sim::builder(seed).quiet().build(), Log::default());
            let pair = sim
                .block_on(Pair::start(sim.system(), log.clone()))
                .unwrap();
            let pair = pair.unwrap();
            let two = pair.two();
            two.crash().unwrap();
            two.one(1).unwrap();
            two.flush_one().unwrap();
            sim.advance(MS);
            assert_eq!(log.get(), ["one [1]"], "seed {seed}");
        }
    });
}

#[test]
fn flush_reaches_a_busy_actor() {
    within(60, || {
        let (system, log) = (executors::system(), Log::default());
        let two = Two::spawn(&system, log.clone());
        two.one(1).unwrap();
        two.flush_one().unwrap();
        // Messages of the same kind keep arriving, and never fill a batch.
        two.configure_one(usize::MAX, Duration::from_secs(3600))
            .unwrap();
        while log.get().is_empty() {
            two.one(2).unwrap();
        }
        system.shutdown().wait().unwrap();
    });
}

// ---- panics in user code

struct Bomb(bool);

impl Drop for Bomb {
    fn drop(&mut self) {
        if self.0 && !std::thread::panicking() {
            panic!("as asked");
        }
    }
}

#[actor]
enum Bombed {
    #[reply(u32)]
    #[batch(max = 100, within = "10ms")]
    Double(u32, Bomb),
}

#[handlers]
impl BombedActor for Log {
    fn double(&mut self, batch: Batch<((u32, Bomb), Reply<u32>)>) {
        for ((number, _), reply) in batch {
            reply.send(number * 2);
        }
    }
}

#[test]
fn panicking_drop_of_a_batched_message_loses_no_other_message() {
    within(20, || {
        let sim = Sim::builder(1).quiet().build();
        let bombed = Bombed::spawn(sim.system(), Log::default());
        let asks: Vec<_> = (0..5)
            .map(|n| bombed.double(n, Bomb(false)).send())
            .collect();
        drop(bombed.double(99, Bomb(true)).timeout(MS).send());
        sim.advance(20 * MS);
        for (number, ask) in asks.into_iter().enumerate() {
            assert_eq!(sim.block_on(ask).unwrap().unwrap(), number as u32 * 2);
        }
        let stats = bombed.stats();
        assert_eq!(
            (stats.handled(), stats.skipped(), stats.queued()),
            (6, 1, 0)
        );
    });
}

// ---- monitors and timers

#[actor]
enum Ward {
    #[batch(max = 100, within = "1h")]
    News(u32),
    #[internal]
    Gone(Exit),
    #[priority(high)]
    Watch(TwoHandle),
}

#[handlers]
impl WardActor for Log {
    fn news(&mut self, batch: Batch<u32>) {
        self.add(format!("news {}", batch.len()));
    }
    fn gone(&mut self, _value: Exit) {
        self.add("gone");
    }
    fn watch(&mut self, value: TwoHandle, ctx: &mut Context<Ward>) {
        ctx.monitor(&value, Ward::Gone);
    }
}

#[test]
fn monitor_notification_does_not_wait_for_a_full_batch() {
    within(20, || {
        for seed in 0..300 {
            let (sim, log) = (Sim::new(seed), Log::default());
            let other = Two::spawn(sim.system(), Log::default());
            let ward = Ward::spawn(sim.system(), log.clone());
            ward.watch(other.clone()).unwrap();
            ward.news(1).unwrap();
            sim.run_until_idle();
            other.kill();
            sim.advance(MS);
            assert_eq!(log.get(), ["news 1", "gone"]);
        }
    });
}

#[actor]
enum Ticker {
    #[batch(max = 100, within = "10ms")]
    Tick(u32),
}

struct Clock(u32, Log);

#[handlers]
impl TickerActor for Clock {
    fn on_start(&mut self, ctx: &mut Context<Ticker>) {
        ctx.send_after(3 * MS, Ticker::Tick(self.0));
    }
    fn tick(&mut self, batch: Batch<u32>) {
        self.1
            .add(format!("{} got {:?}", self.0, batch.collect::<Vec<_>>()));
    }
}

#[supervisor(max_restarts = 1000)]
enum Tower {
    #[child]
    Ticker(Ticker),
}

struct Stairs(u32, Log);

impl TowerChildren for Stairs {
    fn ticker(&mut self, _: &TowerHandle) -> Child<Ticker> {
        self.0 += 1;
        Ticker::child(Clock(self.0, self.1.clone()))
    }
}

#[test]
fn ticks_of_a_previous_state_never_arrive_in_a_batch() {
    within(20, || {
        let (sim, log) = (Sim::builder(1).quiet().build(), Log::default());
        let tower = Tower::start(sim.system(), Stairs(0, log.clone()));
        let tower = sim.block_on(tower).unwrap().unwrap();
        let ticker = tower.ticker();
        ticker.tick(7).unwrap();
        sim.advance(5 * MS);
        ticker.kill();
        sim.advance(100 * MS);
        assert_eq!(log.get(), ["2 got [7, 2]"]);
        let stats = ticker.stats();
        assert_eq!((stats.handled(), stats.dropped()), (2, 1));
    });
}

// ---- circuit breakers

#[actor]
enum Many {
    #[reply(u32)]
    #[batch(max = 4, within = "1ms")]
    #[breaker(failures = 1)]
    Ask,
}

#[handlers]
impl ManyActor for Log {
    fn ask(&mut self, batch: Batch<((), Reply<u32>)>) -> Result<(), Failure> {
        drop(batch);
        Err(Failure::msg("as asked"))
    }
}

#[supervisor(max_restarts = 1000)]
enum Crowd {
    #[child]
    Many(Many),
}

impl CrowdChildren for Log {
    fn many(&mut self, _: &CrowdHandle) -> Child<Many> {
        Many::child(self.clone())
    }
}

#[test]
fn failed_batch_counts_for_the_circuit_breaker() {
    within(20, || {
        let sim = Sim::builder(1).quiet().build();
        let crowd = sim.block_on(Crowd::start(sim.system(), Log::default()));
        let crowd = crowd.unwrap().unwrap();
        let many = crowd.many();
        assert!(sim.block_on(many.ask()).unwrap().is_err());
        assert!(
            sim.block_on(many.ask())
                .unwrap()
                .unwrap_err()
                .is_circuit_open()
        );
    });
}

// ---- other messages meanwhile

#[actor]
enum Busy {
    #[batch(max = 1000000000, within = "5ms")]
    Write(u32),
    #[priority(high)]
    High,
    #[every("1ms")]
    #[internal]
    Beat,
    #[reply(u32)]
    #[priority(high)]
    Beats,
}

struct Ant {
    beats: u32,
    log: Log,
}

impl Ant {
    fn spawn(system: &System) -> (BusyHandle, Log) {
        let log = Log::default();
        let ant = Ant {
            beats: 0,
            log: log.clone(),
        };
        (Busy::spawn(system, ant), log)
    }
}

#[handlers]
impl BusyActor for Ant {
    fn write(&mut self, batch: Batch<u32>) {
        self.log.add(format!("{}", batch.len()));
    }
    fn high(&mut self) {}
    fn beat(&mut self) {
        self.beats += 1;
    }
    fn beats(&self) -> u32 {
        self.beats
    }
}

#[test]
fn timer_messages_do_not_close_a_batch() {
    within(20, || {
        let sim = Sim::new(1);
        let (busy, log) = Ant::spawn(sim.system());
        (0..4).for_each(|n| {
            busy.write(n).unwrap();
            sim.advance(MS);
        });
        assert_eq!(log.get().len(), 0);
        assert!(sim.block_on(busy.beats()).unwrap().unwrap() >= 3);
        sim.advance(MS);
        assert_eq!(log.get(), ["4"]);
    });
}

#[test]
fn batch_is_handled_in_time_while_the_actor_is_busy() {
    within(60, || {
        let system = executors::system();
        let (busy, log) = Ant::spawn(&system);
        busy.configure_write(100, 200 * MS).unwrap();
        busy.write(1).unwrap();
        // The actor has received it by then. Before that, high-priority messages go first.
        std::thread::sleep(50 * MS);
        while log.get().is_empty() {
            // So many that the actor is never idle.
            (0..64).for_each(|_| busy.high().unwrap());
        }
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn collecting_a_large_batch_yields_to_other_actors() {
    within(60, || {
        let sim = Sim::new(1);
        let (busy, log) = Ant::spawn(sim.system());
        sim.run_until_idle();
        let before = sim.steps();
        (0..100_000).for_each(|n| busy.write(n).unwrap());
        sim.run_until_idle();
        assert_eq!((log.get().len(), busy.queued()), (0, 100_000));
        // A turn collects 128 times 128 messages.
        let turns = sim.steps() - before;
        assert!(turns >= 6, "{turns}");
    });
}

// ---- messages behind a batch

#[actor]
enum Gates {
    #[batch(max = 100, within = "1h")]
    Wide(u32),
    #[batch(max = 100, within = "1h")]
    Narrow(u32),
    One(u32),
    #[priority(high)]
    Open(bool),
}

struct Keeper {
    open: bool,
    log: Log,
}

#[handlers]
impl GatesActor for Keeper {
    fn ready(&self, next: GatesKind) -> bool {
        next != GatesKind::Narrow || self.open
    }
    fn wide(&mut self, batch: Batch<u32>) {
        let items: Vec<u32> = batch.collect();
        // The item 1 opens the gate, 0 closes it.
        self.open = items.contains(&1);
        self.log.add(format!("wide {items:?}"));
    }
    fn narrow(&mut self, batch: Batch<u32>) {
        assert!(self.open);
        self.log
            .add(format!("narrow {:?}", batch.collect::<Vec<_>>()));
    }
    fn one(&mut self, value: u32) {
        self.log.add(format!("one {value}"));
    }
    fn open(&mut self, value: bool) {
        self.open = value;
    }
}

fn gates(sim: &Sim) -> (GatesHandle, Log) {
    let log = Log::default();
    let keeper = Keeper {
        open: true,
        log: log.clone(),
    };
    (Gates::spawn(sim.system(), keeper), log)
}

#[test]
fn waiting_batch_is_handled_before_queued_messages() {
    within(20, || {
        for seed in 0..300 {
            let sim = Sim::new(seed);
            let (gates, log) = gates(&sim);
            gates.wide(0).unwrap();
            gates.narrow(10).unwrap();
            sim.run_until_idle();
            assert_eq!(log.get(), ["wide [0]"]);
            gates.wide(1).unwrap();
            gates.one(2).unwrap();
            gates.narrow(11).unwrap();
            gates.flush_narrow().unwrap();
            sim.run_until_idle();
            let expected = ["wide [1]", "narrow [10]", "one 2", "narrow [11]"];
            assert_eq!(log.get()[1..], expected, "seed {seed}");
        }
    });
}

#[test]
fn flush_waits_for_the_messages_sent_before_it() {
    within(20, || {
        for seed in 0..300 {
            let sim = Sim::new(seed);
            let (gates, log) = gates(&sim);
            gates.open(false).unwrap();
            sim.run_until_idle();
            (0..5).for_each(|n| gates.narrow(n).unwrap());
            sim.run_until_idle();
            (0..5).for_each(|n| gates.wide(n).unwrap());
            gates.flush_wide().unwrap();
            gates.open(true).unwrap();
            sim.advance(MS);
            assert!(
                log.get().contains(&"wide [0, 1, 2, 3, 4]".to_owned()),
                "{seed}"
            );
        }
    });
}
