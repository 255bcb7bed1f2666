//! A restart does not wait for the timeouts of siblings that wait for the crashed child.

use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::Sim;

#[actor]
enum Ledger {
    #[reply(())]
    Record,
    Crash,
}

#[actor(mailbox = 1)]
enum Packer {
    /// Waits for this time, and then asks the ledger.
    Pack(Duration),
}

#[actor]
enum Picker {
    Pick(Duration),
    /// Stops a packer, and waits for its exit.
    Dismiss(PackerHandle),
}

#[supervisor(strategy = rest_for_one)]
enum Line {
    #[child]
    Packer(Packer),
    #[child]
    Picker(Picker),
}

#[supervisor(strategy = rest_for_one)]
enum Shop {
    #[child]
    Ledger(Ledger),
    #[child]
    Line(Line),
}

#[supervisor(strategy = rest_for_one)]
enum FlatShop {
    #[child]
    Ledger(Ledger),
    #[child]
    Packer(Packer),
    #[child]
    Picker(Picker),
}

struct LedgerState;

#[handlers]
impl LedgerActor for LedgerState {
    fn record(&mut self) {}

    async fn crash(&mut self, ctx: &mut Context<Ledger>) -> Result<(), Failure> {
        // Meanwhile the packer asks, and the picker fills the packer's mailbox.
        ctx.system().sleep(CRASH_AFTER).await;
        Err(Failure::msg("planned"))
    }
}

struct PackerState(LedgerHandle);

#[handlers]
impl PackerActor for PackerState {
    async fn pack(&mut self, pause: Duration, ctx: &mut Context<Packer>) {
        ctx.system().sleep(pause).await;
        let _ = self.0.record().timeout(Duration::from_secs(30)).await;
    }
}

struct PickerState(PackerHandle);

#[handlers]
impl PickerActor for PickerState {
    async fn pick(&mut self, pause: Duration) {
        let _ = self.0.pack(pause).await;
    }

    async fn dismiss(&mut self, packer: PackerHandle) {
        packer.stop();
        packer.stopped().await;
    }
}

struct LineState(LedgerHandle);

impl LineChildren for LineState {
    fn packer(&mut self, _: &LineHandle) -> Child<Packer> {
        Packer::child(PackerState(self.0.clone()))
    }

    fn picker(&mut self, line: &LineHandle) -> Child<Picker> {
        Picker::child(PickerState(line.packer()))
    }
}

struct ShopState;

impl ShopChildren for ShopState {
    fn ledger(&mut self, _: &ShopHandle) -> Child<Ledger> {
        Ledger::child(LedgerState)
    }

    fn line(&mut self, shop: &ShopHandle) -> Child<Line> {
        Line::child(LineState(shop.ledger()))
    }
}

impl FlatShopChildren for ShopState {
    fn ledger(&mut self, _: &FlatShopHandle) -> Child<Ledger> {
        Ledger::child(LedgerState)
    }

    fn packer(&mut self, shop: &FlatShopHandle) -> Child<Packer> {
        Packer::child(PackerState(shop.ledger()))
    }

    fn picker(&mut self, shop: &FlatShopHandle) -> Child<Picker> {
        Picker::child(PickerState(shop.packer()))
    }
}

const CRASH_AFTER: Duration = Duration::from_millis(10);

/// Asserts that the ledger is back promptly, whether the packer asks it before or after its crash.
fn assert_prompt_restart<H>(start: impl Fn(&System) -> (H, LedgerHandle, PickerHandle)) {
    for pause in [Duration::ZERO, 2 * CRASH_AFTER] {
        for seed in 0..100 {
            let sim = Sim::builder(seed).quiet().build();
            let (_shop, ledger, picker) = start(sim.system());
            let began = sim.system().now();
            ledger.crash().unwrap();
            (0..5).for_each(|_| picker.pick(pause).unwrap());
            ledger.record().wait().unwrap();
            let outage = sim.system().now() - began;
            assert!(outage < 5 * CRASH_AFTER, "seed {seed}: {outage:?}");
        }
    }
}

#[test]
fn timeout_of_a_sibling_does_not_delay_a_restart() {
    assert_prompt_restart(|system| {
        let shop = FlatShop::start(system, ShopState).wait().unwrap();
        (shop.clone(), shop.ledger(), shop.picker())
    });
}

#[test]
fn timeout_below_a_nested_supervisor_does_not_delay_a_restart() {
    assert_prompt_restart(|system| {
        let shop = Shop::start(system, ShopState).wait().unwrap();
        (shop.clone(), shop.ledger(), shop.line().picker())
    });
}

#[test]
fn wait_for_an_exit_delays_a_restart_only_for_the_grace_of_a_cycle() {
    for seed in 0..100 {
        let sim = Sim::builder(seed).quiet().build();
        let shop = FlatShop::start(sim.system(), ShopState).wait().unwrap();
        let helper = Packer::spawn(sim.system(), PackerState(shop.ledger()));
        let began = sim.system().now();
        shop.ledger().crash().unwrap();
        helper.pack(Duration::ZERO).try_now().unwrap();
        shop.picker().dismiss(helper).unwrap();
        shop.ledger().record().wait().unwrap();
        let outage = sim.system().now() - began;
        assert!(outage < Duration::from_secs(2), "seed {seed}: {outage:?}");
    }
}
