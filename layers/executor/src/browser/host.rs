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

    #[wasm_bindgen(thread_local_v2, js_name = globalThis)]
    static GLOBAL: Global;
    type Global;
    #[wasm_bindgen(method, getter)]
    fn event(this: &Global) -> Option<Event>;
    #[derive(PartialEq)]
    pub(super) type Event;

    /// Throws in a browser, which has no such function.
    #[wasm_bindgen(catch, js_name = setImmediate)]
    fn set_immediate(callback: &Callback) -> Result<JsValue, JsValue>;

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
    #[wasm_bindgen(method, js_name = addEventListener)]
    fn add_event_listener(this: &MessagePort, kind: &str, callback: &Callback);
    #[wasm_bindgen(method, js_name = postMessage)]
    fn post_message(this: &MessagePort, message: u8);
}

impl Event {
    /// Returns the event whose listener has queued the current microtask. None in a web worker and in Node.js, and
    /// for a callback that is no listener.
    ///
    /// Call it only at the start of a microtask: a script may dispatch any number of events, but no microtask runs
    /// within them.
    pub(super) fn current() -> Option<Event> {
        GLOBAL.with(Global::event)
    }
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

/// Calls `begin` after the host has handled its other events, and `end` when the microtasks of `begin` have run.
///
/// No event comes between the two: a browser empties its queue of microtasks after each listener of a message, and
/// Node.js after each immediate. It does not use `setTimeout`, which takes 4 ms when it is nested, and a second or a
/// minute in a hidden tab.
pub(super) struct NextTask {
    begin: Callback,
    end: Callback,
    /// None in Node.js, where an open channel would keep the process from exiting.
    channel: Option<MessageChannel>,
}

impl NextTask {
    /// Returns a requester of tasks, which may call `end` once without `begin`.
    pub(super) fn new(begin: Callback, end: Callback) -> NextTask {
        // A page's polyfill returns a number, and lets events come between its calls.
        let is_node = set_immediate(&end).is_ok_and(|id| id.is_object());
        let channel = (!is_node).then(|| {
            let channel = MessageChannel::new();
            let port = channel.port1();
            port.set_onmessage(&begin);
            port.add_event_listener("message", &end);
            channel
        });
        NextTask {
            begin,
            end,
            channel,
        }
    }

    pub(super) fn request(&self) {
        match &self.channel {
            Some(channel) => channel.port2().post_message(0),
            None => _ = [&self.begin, &self.end].map(set_immediate),
        }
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
