//! The page of `events.test.mjs`. Each function runs the same code in a handler, or on wasm-bindgen-futures.

use std::time::Duration;

use futures_channel::oneshot;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use zctor::prelude::*;

#[wasm_bindgen]
extern "C" {
    type Transaction;
    #[wasm_bindgen(constructor)]
    fn new() -> Transaction;
    #[wasm_bindgen(method, catch)]
    async fn get(this: &Transaction, key: u32) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method, catch)]
    fn put(this: &Transaction, key: u32) -> Result<js_sys::Promise, JsValue>;
    #[wasm_bindgen(method, catch)]
    async fn committed(this: &Transaction) -> Result<JsValue, JsValue>;

    /// Writes to `localStorage`.
    fn keep(key: &str);
    fn spin(milliseconds: u32);
    /// Keeps the thread for a millisecond, and counts the call.
    fn work();
    #[wasm_bindgen(js_namespace = Promise)]
    async fn resolve();
}

/// Makes `writes` writes together, or one read if that is zero. When they have succeeded, it writes once more.
async fn transact(writes: u32) -> Result<JsValue, JsValue> {
    let transaction = Transaction::new();
    if writes == 0 {
        transaction.get(0).await?;
    }
    let requests: Result<Vec<_>, _> = (0..writes).map(|key| transaction.put(key)).collect();
    for request in requests? {
        request.await?;
    }
    transaction.put(writes)?.await?;
    transaction.committed().await
}

/// Longer than the 5 ms of an event, so that no test passes only on a fast machine.
const SLOW: u32 = 6;

#[actor(thread = local)]
enum Store {
    #[reply(Result<JsValue, JsValue>)]
    Transact(u32),
    #[reply(Result<JsValue, JsValue>)]
    TransactOutside(u32),
    /// Passes the key along these actors, and the last one keeps it.
    Keep(String, Vec<StoreHandle>),
    #[reply(())]
    Work,
    Tick,
    TickOften,
    /// Works, and tells the first actor to do the same with the second.
    Bounce(StoreHandle, StoreHandle),
    AwaitPromises,
    Compute,
}

struct StoreState;

#[handlers]
impl StoreActor for StoreState {
    async fn transact(&mut self, writes: u32) -> Result<JsValue, JsValue> {
        transact(writes).await
    }
    async fn transact_outside(&mut self, writes: u32) -> Result<JsValue, JsValue> {
        let (done, result) = oneshot::channel();
        spawn_local(async move { _ = done.send(transact(writes).await) });
        result.await.unwrap()
    }
    fn keep(&mut self, key: String, mut chain: Vec<StoreHandle>) {
        spin(SLOW);
        match chain.pop() {
            Some(next) => next.keep(key, chain).unwrap(),
            None => keep(&key),
        }
    }
    fn work(&mut self) {
        work();
    }
    fn tick(&mut self) {}
    fn tick_often(&mut self, ctx: &mut Context<Store>) {
        ctx.send_every(Duration::from_millis(1), || Store::Tick);
    }
    fn bounce(&mut self, to: StoreHandle, from: StoreHandle) {
        work();
        to.bounce(from, to.clone()).unwrap();
    }
    async fn await_promises(&mut self) {
        loop {
            work();
            resolve().await;
        }
    }
    async fn compute(&mut self, ctx: &mut Context<Store>) {
        loop {
            work();
            ctx.system().sleep(Duration::ZERO).await;
        }
    }
}

#[wasm_bindgen]
pub struct Page {
    system: System,
    store: StoreHandle,
    chain: Vec<StoreHandle>,
}

fn spawn(system: &System) -> StoreHandle {
    Store::spawn_from(system, async { Ok::<_, Failure>(StoreState) })
}

#[wasm_bindgen]
impl Page {
    pub async fn start() -> Page {
        let system = System::new().unwrap();
        let (store, chain) = (
            spawn(&system),
            Vec::from_iter((0..9).map(|_| spawn(&system))),
        );
        for actor in chain.iter().chain([&store]) {
            actor.started().await.unwrap();
        }
        Page {
            system,
            store,
            chain,
        }
    }

    pub async fn transact(&self, way: &str, writes: u32) -> Result<JsValue, JsValue> {
        match way {
            "a handler" => self.store.transact(writes).await.unwrap(),
            "spawn_local in a handler" => self.store.transact_outside(writes).await.unwrap(),
            "wasm-bindgen-futures" => transact(writes).await,
            _ => unreachable!("{way}"),
        }
    }

    /// Keeps the key after it has passed through `length` actors or tasks.
    pub fn keep(&self, way: &str, key: String, length: usize) {
        fn in_tasks(key: String, left: usize) {
            spawn_local(async move {
                spin(SLOW);
                match left {
                    0 => keep(&key),
                    _ => in_tasks(key, left - 1),
                }
            });
        }
        match way {
            "a handler" => self
                .store
                .keep(key, self.chain[..length - 1].to_vec())
                .unwrap(),
            "wasm-bindgen-futures" => in_tasks(key, length - 1),
            _ => unreachable!("{way}"),
        }
    }

    /// Starts work that never ends.
    pub fn load(&self, load: &str) {
        let (first, second) = (spawn(&self.system), spawn(&self.system));
        let system = self.system.unowned();
        match load {
            "a busy actor" => first.bounce(first.clone(), first.clone()).unwrap(),
            "two actors that wake each other" => first.bounce(second, first.clone()).unwrap(),
            "a loop over resolved promises" => first.await_promises().unwrap(),
            "a long computation" => first.compute().unwrap(),
            "a busy actor and a timer of the store" => {
                self.store.tick_often().unwrap();
                first.bounce(first.clone(), first.clone()).unwrap();
            }
            "a loop of asks from outside" => spawn_local(async move {
                loop {
                    second.work().await.unwrap();
                }
            }),
            "a loop of spawns from outside" => spawn_local(async move {
                loop {
                    spawn(&system).work().await.unwrap();
                }
            }),
            _ => unreachable!("{load}"),
        }
        std::mem::forget(first);
    }
}
