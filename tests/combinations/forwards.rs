//! Forwarded asks whose receivers are on another node.

use zctor::prelude::*;
use zctor::sim::Sim;

use crate::cases::SECOND;
use crate::nodes::{HOME, join};
use crate::support::within;

#[actor(remote)]
enum Account {
    Nap,
    #[reply((), deferred)]
    Transfer,
    #[reply(())]
    Credit,
    #[reply(u32)]
    Balance,
}

#[derive(Default)]
struct AccountState {
    payee: Option<AccountHandle>,
    balance: u32,
}

#[handlers]
impl AccountActor for AccountState {
    async fn nap(&self, ctx: &mut Context<Account>) {
        ctx.system().sleep(2 * SECOND).await;
    }
    fn transfer(&self, reply: Reply<()>) {
        self.payee.as_ref().unwrap().credit().forward(reply);
    }
    fn credit(&mut self) {
        self.balance += 1;
    }
    fn balance(&self) -> u32 {
        self.balance
    }
}

#[test]
fn forward_that_was_sent_to_another_node_runs_although_its_caller_has_left() {
    within(60, || {
        let sim = Sim::new(0);
        let test = async {
            let here = join(sim.system(), HOME).await;
            let there = join(sim.system(), "b").await;
            let account = Account::spawn(there.system(), AccountState::default());
            there.register("payee", &account).unwrap();
            here.system().sleep(SECOND).await;
            let payee = here.lookup::<Account>("payee").await.ok();
            let payer = Account::spawn(here.system(), AccountState { payee, balance: 0 });
            account.nap().unwrap();
            let late = payer.transfer().timeout(SECOND).await;
            assert!(late.unwrap_err().is_timeout());
            here.system().sleep(2 * SECOND).await;
            assert_eq!(account.balance().await.unwrap(), 1);
        };
        sim.block_on(test).unwrap();
    });
}
