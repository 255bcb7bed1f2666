//! The clients of the shop: bursty traffic, with connections that come and go.

use std::time::Duration;

use zctor::prelude::*;
use zctor_health::{Check, Problem, Registration};

use super::shop::{Conn, ConnHandle, Shop, ShopHandle, State};
use super::trouble::Trouble;

const TICK: Duration = Duration::from_millis(100);
const LICENCE: Check = Check::new(
    "licence",
    "The licence",
    "the licence expires within a week",
);

/// Starts the shop and its clients. The result keeps the program's own check registered.
pub(crate) fn start(system: &System, state: &State) -> Registration {
    system.spawn(run(system.unowned(), state.clone()));
    let switch = state.switch.clone();
    zctor_health::register(system, move |report| {
        report.check(LICENCE);
        if switch.is(Trouble::Licence) {
            let problem = Problem::warning("the licence expires soon").detail("3 days are left");
            report.problem(LICENCE, problem);
        }
    })
}

async fn run(system: System, state: State) {
    let mut running: Option<ShopHandle> = None;
    let mut leaked = Vec::new();
    let mut burst_until = 0;
    for tick in 0_u64.. {
        system.sleep(TICK).await;
        if system.is_shutting_down() {
            return;
        }
        let trouble = state.switch.get();
        // After a trouble, a program that has noticed it repairs the shop.
        if trouble.is_none() {
            leaked.clear();
            if let Some(broken) = running.take_if(|shop| !shop.cache().is_alive()) {
                broken.kill();
            }
        }
        if running.is_none() {
            running = Shop::start(&system, state.clone()).await.ok();
        }
        let Some(shop) = &running else { return };
        match trouble {
            Some(Trouble::Refusals) => shop.cache().stop(),
            Some(Trouble::MemoryLeak) => drop(shop.uploads().store()),
            // The journal handles 50 of these a second, and gets 52.
            Some(Trouble::MailLeak) => {
                (0..5 + u64::from(tick % 5 == 0)).for_each(|_| drop(shop.journal().audit()));
            }
            _ => {}
        }
        // Three clients connect each second, and eight times as many in a burst.
        if system.random().is_multiple_of(200) {
            burst_until = tick + 20;
        }
        let tries = if tick < burst_until { 8 } else { 1 };
        for _ in (0..tries).filter(|_| system.random() % 10 < 3) {
            let conn = Conn::spawn(&system, state.clone());
            if trouble == Some(Trouble::ActorLeak) {
                leaked.push(conn.clone());
            }
            system.spawn(client(system.clone(), state.clone(), shop.clone(), conn));
        }
    }
}

/// Sends some requests. One client in ten then polls, and one in ten is cut off with mail queued.
async fn client(system: System, state: State, shop: ShopHandle, conn: ConnHandle) {
    for _ in 0..=system.random() % 6 {
        if conn.request(shop.clone()).await.is_err() {
            return;
        }
        system.sleep(TICK * (system.random() % 20) as u32).await;
        if system.is_shutting_down() {
            return;
        }
    }
    match system.random() % 10 {
        _ if state.switch.is(Trouble::LongPolls) => drop(conn.watch().timeout(Duration::MAX).await),
        0 => drop(conn.poll().await),
        1 if !state.switch.is(Trouble::ActorLeak) => {
            let polls = [conn.poll().send(), conn.poll().send()];
            conn.kill();
            for poll in polls {
                let _ = poll.await;
            }
        }
        _ => {}
    }
}
