//! Deposits, transfers and timers with idempotency keys, and the balances that their answers imply.

use std::collections::BTreeMap;
use std::sync::Mutex;

use super::clients::Clients;
use crate::http::{Request, Response};
use crate::random;

/// Few accounts, so that a commit often has several changes of one.
const ACCOUNTS: u32 = 20;

const DEPOSITS: &str = "deposits";
const TRANSFERS: &str = "transfers";
pub(super) const KINDS: [&str; 3] = [DEPOSITS, TRANSFERS, "delayed deposits"];

#[derive(Default)]
pub(super) struct Accounts {
    answered: Mutex<Vec<(Request, Response)>>,
    /// A transfer may be answered before the deposit that has paid for it, so these have a sign.
    balances: Mutex<BTreeMap<String, i128>>,
}

impl Accounts {
    /// Makes a new request, or repeats an answered one, which must get the same answer.
    pub(super) fn call(&self, clients: &Clients) {
        let earlier = fastrand::choice(&*self.answered.lock().unwrap()).cloned();
        let Some((request, first)) = earlier.filter(|_| fastrand::u8(..10) == 0) else {
            return self.change(clients);
        };
        let again = clients.send(&request);
        if again != first {
            clients.report(format!("{request:?} got {first:?}, and then {again:?}"));
        }
        clients.count("repeated after their answer");
    }

    fn change(&self, clients: &Clients) {
        let [account, other] = [(); 2].map(|()| format!("account{}", fastrand::u32(..ACCOUNTS)));
        let kind = KINDS[fastrand::usize(..KINDS.len())];
        let mut cents = fastrand::i128(1..=1_000_000);
        let route = match kind {
            DEPOSITS => format!("deposit/{cents}"),
            TRANSFERS => {
                // Some transfers overdraw the account, however long the run is.
                cents <<= if fastrand::u8(..4) == 0 { 30 } else { 0 };
                format!("transfer/{other}/{cents}")
            }
            _ => format!("deposit/{cents}?after_ms={}", fastrand::u32(..1000)),
        };
        let request = Request::post(format!("/accounts/{account}/{route}")).id(random());
        let response = clients.send(&request);
        match response.status() {
            Some(200) => {
                let mut balances = self.balances.lock().unwrap();
                if kind == TRANSFERS {
                    *balances.entry(account).or_default() -= cents;
                    *balances.entry(other).or_default() += cents;
                } else {
                    *balances.entry(account).or_default() += cents;
                }
                clients.count(kind);
            }
            Some(409) if kind == TRANSFERS => clients.count("overdrawn"),
            _ => clients.report(format!("{request:?} got {response:?}")),
        }
        self.answered.lock().unwrap().push((request, response));
    }

    /// Returns the balances that must result when no request is open.
    pub(super) fn balances(&self) -> Vec<(String, u64)> {
        let balances = self.balances.lock().unwrap().clone();
        let unsigned = |(account, cents): (String, i128)| match u64::try_from(cents) {
            Ok(cents) => (account, cents),
            Err(_) => panic!("{account} has spent {} cents that it never had", -cents),
        };
        balances.into_iter().map(unsigned).collect()
    }
}
