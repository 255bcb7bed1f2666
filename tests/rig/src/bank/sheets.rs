//! Calls without an idempotency key, which are never repeated.
//!
//! A sheet is an account whose deposit number n has 4^n cents, so its balance shows how often each
//! was applied.

use std::sync::Mutex;
use std::thread;
use std::time::Duration;

use super::clients::Clients;
use super::tables::Balances;
use crate::http::{Request, Response};

/// The deposits that one sheet takes. Each needs two bits of the balance.
const LINES: usize = 30;
/// The sheets that a client fills by turns, so that it has keys on each node.
const OPEN: usize = 6;

/// The sheets of one client.
pub(super) struct Sheets {
    client: usize,
    sheets: Mutex<Vec<Sheet>>,
}

struct Sheet {
    name: String,
    responses: Vec<Response>,
}

impl Sheets {
    pub(super) fn new(client: usize) -> Sheets {
        let sheets = Mutex::default();
        Sheets { client, sheets }
    }

    pub(super) fn call(&self, clients: &Clients) {
        let mut sheets = self.sheets.lock().unwrap();
        let is_open = |index: &usize| sheets[*index].responses.len() < LINES;
        let open = Vec::from_iter((0..sheets.len()).filter(is_open));
        let index = open.get(fastrand::usize(..OPEN)).copied();
        let index = index.unwrap_or_else(|| {
            let name = format!("sheet{}-{}", self.client, sheets.len());
            let responses = Vec::new();
            sheets.push(Sheet { name, responses });
            sheets.len() - 1
        });
        let sheet = &mut sheets[index];
        let cents = 1_u64 << (2 * sheet.responses.len());
        let request = Request::post(format!("/accounts/{}/deposit/{cents}", sheet.name));
        let response = clients.send_once(&request);
        sheet.responses.push(response.clone());
        if let Some(cents) = response.number() {
            sheet.check(clients, cents);
            clients.count("calls without a key");
        } else if response.is_answer() {
            clients.report(format!("{request:?} got {response:?}"));
        } else {
            // Without a pause, an outage would use up thousands of sheets.
            thread::sleep(Duration::from_millis(50));
        }
    }

    /// Checks the stored balances, which decide only the calls of unknown outcome, and returns them.
    pub(super) fn balances(&self, clients: &Clients, stored: &Balances) -> Balances {
        let balance = |sheet: &Sheet| {
            let cents = stored.get(&sheet.name).copied().unwrap_or(0);
            sheet.check(clients, cents);
            (sheet.name.clone(), cents)
        };
        self.sheets.lock().unwrap().iter().map(balance).collect()
    }
}

impl Sheet {
    fn check(&self, clients: &Clients, cents: u64) {
        let name = &self.name;
        for (line, response) in self.responses.iter().enumerate() {
            let times = (cents >> (2 * line)) % 4;
            if !times_allowed(response).contains(&times) {
                clients.report(format!(
                    "call {line} of {name} got {response:?}, and was applied {times} times"
                ));
            }
        }
        if cents >> (2 * self.responses.len()) != 0 {
            clients.report(format!("{name} has {cents} cents, more than was sent"));
        }
    }
}

/// Returns how often a call without an idempotency key may have been applied.
fn times_allowed(response: &Response) -> &'static [u64] {
    match response {
        Response::Http(200, _) => &[1],
        Response::Refused => &[0],
        Response::Http(_, body) if body.contains("has not applied it") => &[0],
        _ => &[0, 1],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_doubled_refused_and_unsent_deposits_are_reported() {
        let applied = Response::Http(200, String::new());
        let sheet = Sheet {
            name: "sheet".to_owned(),
            responses: vec![applied, Response::Interrupted, Response::Refused],
        };
        for cents in 0..256 {
            let clients = Clients::default();
            sheet.check(&clients, cents);
            let is_accepted = clients.problems.lock().unwrap().is_empty();
            assert_eq!(is_accepted, matches!(cents, 1 | 5), "{cents}");
        }
    }
}
