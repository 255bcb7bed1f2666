//! Clients that record their calls, and the checks of that history.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use zctor::AskError;
use zctor::sim::{SimNode, SimSystem};

use super::linearizability::{Model, Operation, check};
use super::registers::{Applied, KEYS, RegistersHandle};
use super::{MS, generator};

#[derive(Clone, PartialEq, Eq, Hash)]
struct Register(u64);

impl Model for Register {
    /// The value to swap in, or `None` for a read.
    type Input = Option<u64>;
    type Output = u64;

    fn step(&mut self, input: &Option<u64>) -> u64 {
        let next = input.unwrap_or(self.0);
        std::mem::replace(&mut self.0, next)
    }
}

#[derive(Debug)]
struct Call {
    client: u64,
    key: usize,
    /// The value of a command is its position in the history, from 1.
    input: Option<u64>,
    called: u64,
    returned: Option<(u64, u64)>,
    is_refused: bool,
}

/// The calls of all clients. Their times are steps of the simulation.
#[derive(Clone)]
pub struct History {
    system: SimSystem,
    calls: Arc<Mutex<Vec<Call>>>,
    /// For each node, the time at which it sent its last command that has succeeded.
    commits: Arc<Mutex<BTreeMap<String, Duration>>>,
}

impl History {
    pub fn new(system: &SimSystem) -> Self {
        Self {
            system: system.clone(),
            calls: Arc::default(),
            commits: Arc::default(),
        }
    }

    /// Makes calls, some of them pipelined, while `goes_on`. Then makes calls until one succeeds.
    pub async fn client(
        &self,
        node: &SimNode,
        handle: RegistersHandle,
        writes: bool,
        goes_on: impl Fn() -> bool,
    ) {
        let system = &node.system();
        let mut random = generator(system);
        let client = random.u64(..);
        while goes_on() {
            let count = if writes { random.usize(1..=3) } else { 1 };
            let sent_at = self.system.elapsed();
            let calls = (0..count).map(|_| {
                let (key, is_command) = (random.usize(..KEYS), writes && random.u8(..4) > 0);
                let call = self.call(&handle, client, key, is_command);
                async move { call.await && is_command }
            });
            if join_all(calls).await.contains(&true) {
                self.commits
                    .lock()
                    .unwrap()
                    .insert(node.name().to_owned(), sent_at);
            }
            let longest = random.choice([5, 500]).unwrap();
            system.sleep(random.u32(1..longest) * MS).await;
        }
        while !self
            .call(&handle, client, random.usize(..KEYS), writes)
            .await
        {
            system.sleep(10 * MS).await;
        }
    }

    /// Returns true if a command has succeeded that the node has sent since a time.
    pub fn has_committed(&self, node: &str, since: Duration) -> bool {
        self.commits.lock().unwrap().get(node) >= Some(&since)
    }

    async fn call(&self, handle: &RegistersHandle, client: u64, key: usize, writes: bool) -> bool {
        let place = self.calls.lock().unwrap().len();
        let (input, called) = (writes.then_some(place as u64 + 1), self.system.steps());
        self.calls.lock().unwrap().push(Call {
            client,
            key,
            input,
            called,
            returned: None,
            is_refused: false,
        });
        let result = match input {
            Some(value) => handle.swap(key, value).await,
            None => handle.get(key).await,
        };
        let call = &mut self.calls.lock().unwrap()[place];
        match result {
            Ok(output) => call.returned = Some((self.system.steps(), output)),
            Err(AskError::Unavailable { .. }) => call.is_refused = true,
            Err(AskError::OutcomeUnknown { .. } | AskError::Timeout { .. }) => {}
            Err(other) => panic!("{call:?} has failed: {other}"),
        }
        call.returned.is_some()
    }

    pub fn check(&self, applied: &Applied) {
        let calls = self.calls.lock().unwrap();
        let mut latest = BTreeMap::new();
        for step in &applied.0[1..] {
            let call = &calls[step.value as usize - 1];
            assert!(!call.is_refused, "{call:?} was refused, and is applied");
            assert!(
                latest.insert(call.client, step.value) < call.input,
                "{call:?} was overtaken"
            );
        }
        for key in 0..KEYS {
            // Leaving out unknown outcomes makes the search short, and the check only stricter.
            let counts = |call: &&Call| {
                call.returned.is_some() || call.input.is_some_and(|value| applied.contains(value))
            };
            let calls: Vec<_> = calls
                .iter()
                .filter(|call| call.key == key)
                .filter(counts)
                .collect();
            let history: Vec<_> = calls
                .iter()
                .map(
                    |&&Call {
                         input,
                         called,
                         returned,
                         ..
                     }| Operation {
                        input,
                        called,
                        returned,
                    },
                )
                .collect();
            if let Err(violation) = check(Register(0), &history) {
                panic!("{violation}: {:?}", calls[violation.operation]);
            }
        }
    }
}
