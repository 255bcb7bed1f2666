use wasm_bindgen::prelude::wasm_bindgen;
use zctor::prelude::*;

#[actor]
enum Counter {
    Add(i32),
    #[reply(i32)]
    Get,
}

struct CounterState(i32);

#[handlers]
impl CounterActor for CounterState {
    fn add(&mut self, by: i32) {
        self.0 += by;
    }
    fn get(&self) -> i32 {
        self.0
    }
}

#[wasm_bindgen]
pub async fn count() -> Option<i32> {
    let system = System::new().ok()?;
    let counter = Counter::spawn(&system, CounterState(0));
    counter.add(5).ok()?;
    let count = counter.get().await.ok();
    system.shutdown().await.ok()?;
    count
}
