//! Observes and changes the host's globals. Each guard restores them when it is dropped.

use js_sys::{Function, eval};
use wasm_bindgen::{JsCast, JsValue};

/// The function that a script has returned. It ends the script's effect, and returns its result.
pub struct Script(Function);

impl Script {
    fn run(body: &str) -> Script {
        Script(
            eval(&format!("(() => {{ {body} }})()"))
                .unwrap()
                .unchecked_into(),
        )
    }

    pub fn finish(&self) -> JsValue {
        self.0.call0(&JsValue::NULL).unwrap()
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        self.finish();
    }
}

/// Counts the turns of the host's event loop, at most one in 4 ms.
pub fn count_turns() -> Script {
    Script::run(
        "let turns = 0; const id = setInterval(() => turns++, 4); return () => (clearInterval(id), turns);",
    )
}

/// Lets each `setTimeout` take at least that long, as a hidden tab does. Counts the timeouts that have fired.
pub fn throttle(milliseconds: u32) -> Script {
    Script::run(&format!(
        "const real = setTimeout; let fired = 0;
         globalThis.setTimeout = (call, delay) => real(() => (fired++, call()), Math.max(delay, {milliseconds}));
         return () => ((globalThis.setTimeout = real), fired);"
    ))
}

/// Collects the calls of `console.error` as JSON.
pub fn record_console() -> Script {
    Script::run(
        "const real = console.error, calls = []; console.error = (...call) => calls.push(call);
         return () => ((console.error = real), JSON.stringify(calls));",
    )
}

/// Waits without a timer of zctor.
pub async fn sleep(milliseconds: u32) {
    let promise = eval(&format!(
        "new Promise((done) => setTimeout(done, {milliseconds}))"
    ));
    let promise: js_sys::Promise = promise.unwrap().unchecked_into();
    wasm_bindgen_futures::JsFuture::from(promise).await.unwrap();
}
