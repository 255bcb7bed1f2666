//! The functions of JavaScript that the executor calls. A page, a web worker and Node.js all have them.

use std::time::{Duration, SystemTime};

use wasm_bindgen::prelude::{Closure, JsValue, wasm_bindgen};

pub(super) type Callback = Closure<dyn Fn()>;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = queueMicrotask)]
    pub(super) fn queue_microtask(callback: &Callback);
    #[wasm_bindgen(js_name = setTimeout)]
    fn set_timeout(callback: &Callback, milliseconds: f64) -> JsValue;
    #[wasm_bindgen(js_name = clearTimeout)]
    fn clear_timeout(id: &JsValue);
    #[wasm_bindgen(js_namespace = Date, js_name = now)]
    fn milliseconds_since_1970() -> f64;
    #[wasm_bindgen(js_namespace = Math, js_name = random)]
    fn random_fraction() -> f64;
    #[wasm_bindgen(js_namespace = console, js_name = error)]
    fn console_error(format: &str, text: &str);

    /// Throws in a browser, which has no such function.
    #[wasm_bindgen(catch, js_name = setImmediate)]
    fn set_immediate(callback: &Callback) -> Result<(), JsValue>;

    type MessageChannel;
    #[wasm_bindgen(constructor)]
    fn new() -> MessageChannel;
    #[wasm_bindgen(method, getter)]
    fn port1(this: &MessageChannel) -> MessagePort;
    #[wasm_bindgen(method, getter)]
    fn port2(this: &MessageChannel) -> MessagePort;

    type MessagePort;
    #[wasm_bindgen(method, setter)]
    fn set_onmessage(this: &MessagePort, callback: &Callback);
    #[wasm_bindgen(method, js_name = postMessage)]
    fn post_message(this: &MessagePort, message: u8);
}

/// A pending `setTimeout`. Its drop cancels the call.
pub(super) struct Timeout(JsValue);

impl Timeout {
    /// Calls back after `delay`, or after 24 days, because the host takes a longer delay for zero.
    pub(super) fn new(callback: &Callback, delay: Duration) -> Timeout {
        let milliseconds = (delay.as_secs_f64() * 1e3).ceil().min(i32::MAX.into());
        Timeout(set_timeout(callback, milliseconds))
    }
}

impl Drop for Timeout {
    fn drop(&mut self) {
        clear_timeout(&self.0);
    }
}

/// Calls back after the host has handled its other events.
///
/// It does not use `setTimeout`, which takes 4 ms when it is nested, and a second or a minute in a hidden tab.
pub(super) struct NextTask {
    callback: Callback,
    /// Made when `setImmediate` has failed. In Node.js an open channel would keep the process from exiting.
    channel: Option<MessageChannel>,
}

impl NextTask {
    pub(super) fn new(callback: Callback) -> NextTask {
        NextTask {
            callback,
            channel: None,
        }
    }

    pub(super) fn request(&mut self) {
        if self.channel.is_none() && set_immediate(&self.callback).is_ok() {
            return;
        }
        let channel = self.channel.get_or_insert_with(|| {
            let channel = MessageChannel::new();
            channel.port1().set_onmessage(&self.callback);
            channel
        });
        channel.port2().post_message(0);
    }
}

pub(super) fn time() -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_millis(milliseconds_since_1970() as u64)
}

pub(super) fn random() -> u64 {
    let half = || (random_fraction() * (1u64 << 32) as f64) as u64;
    half() << 32 | half()
}

/// Writes a line to the console.
pub(crate) fn report(line: &str) {
    // As an argument, so that a `%` in a user's text is no directive.
    console_error("%s", line);
}
