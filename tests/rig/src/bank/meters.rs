//! Accounts that only get deposits of 1 cent, so that each answer can be checked for linearizability.

use std::collections::BTreeSet;
use std::sync::Mutex;

use super::clients::Clients;
use crate::http::{Request, Response};
use crate::random;

/// With three nodes, the chance that one of them has none of these keys is 1 in 100 million.
const METERS: usize = 48;

pub(super) struct Meter {
    pub(super) name: String,
    bounds: Mutex<Bounds>,
}

#[derive(Default)]
struct Bounds {
    /// The deposits that have been sent.
    sent: u64,
    /// The highest balance in any answer.
    seen: u64,
    /// The answers to deposits.
    replies: BTreeSet<u64>,
}

/// A request to a meter, and the lowest balance that its answer may have.
pub(super) struct Visit {
    pub(super) request: Request,
    writes: bool,
    least: u64,
}

impl Meter {
    pub(super) fn all() -> Vec<Meter> {
        let meter = |number| Meter {
            name: format!("meter{number}"),
            bounds: Mutex::default(),
        };
        (0..METERS).map(meter).collect()
    }

    /// Deposits or reads. The answer must include each earlier answer, and no more than was sent.
    pub(super) fn visit(&self, clients: &Clients, writes: bool) {
        self.finish(clients, self.plan(writes), Response::Refused);
    }

    /// Returns a visit, which [`Meter::finish`] must get.
    pub(super) fn plan(&self, writes: bool) -> Visit {
        let path = format!("/accounts/{}", self.name);
        let mut bounds = self.bounds.lock().unwrap();
        bounds.sent += u64::from(writes);
        let least = bounds.seen + u64::from(writes);
        drop(bounds);
        let request = if writes {
            Request::post(path + "/deposit/1").id(random())
        } else {
            Request::get(path)
        };
        Visit {
            request,
            writes,
            least,
        }
    }

    /// Sends the request, unless `first` answers it, and checks the answer.
    pub(super) fn finish(&self, clients: &Clients, visit: Visit, first: Response) {
        let Visit {
            request,
            writes,
            least,
        } = visit;
        let response = if first.is_answer() {
            first
        } else {
            clients.send(&request)
        };
        let what = format!("{request:?} got {response:?}");
        let Some(cents) = response.number() else {
            return clients.report(what);
        };
        let mut bounds = self.bounds.lock().unwrap();
        if !(least..=bounds.sent).contains(&cents) {
            clients.report(format!("{what}, and not {least} to {}", bounds.sent));
        }
        if writes && !bounds.replies.insert(cents) {
            clients.report(format!("{what}, as did another deposit"));
        }
        bounds.seen = bounds.seen.max(cents);
        clients.count(if writes {
            "deposits to meters"
        } else {
            "reads"
        });
    }

    /// Returns the balance that must result when no request is open.
    pub(super) fn balance(&self) -> u64 {
        self.bounds.lock().unwrap().sent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stale_doubled_and_equal_answers_are_reported() {
        // Two deposits are open together, and a read follows their answers.
        for (answers, is_right) in [
            ([1, 2, 2], true),
            ([2, 1, 2], true),
            ([1, 2, 1], false),
            ([1, 3, 3], false),
            ([2, 2, 2], false),
            ([0, 1, 1], false),
        ] {
            let (meter, clients) = (Meter::all().remove(0), Clients::default());
            let [first, second, read] = answers.map(|cents| Response::Http(200, cents.to_string()));
            let [one, other] = [true; 2].map(|writes| meter.plan(writes));
            meter.finish(&clients, one, first);
            meter.finish(&clients, other, second);
            meter.finish(&clients, meter.plan(false), read);
            let problems = clients.problems.lock().unwrap();
            assert_eq!(problems.is_empty(), is_right, "{answers:?}: {problems:?}");
        }
    }
}
