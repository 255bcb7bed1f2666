//! The stacks of the threads that run actors, and the warning about messages that do not fit them.

use std::any::TypeId;
use std::ops::RangeInclusive;
use std::sync::Mutex;

use crate::failure::Failure;
use crate::util::lock::lock;

/// The stack of our own threads, unless `stack_size` or `RUST_MIN_STACK` sets another.
const DEFAULT: usize = if cfg!(target_pointer_width = "64") {
    16 << 20
} else {
    2 << 20
};
/// The stack that the standard library gives a thread, and so that of tokio's workers.
const OF_STD: usize = 2 << 20;
const ALLOWED: RangeInclusive<usize> = 64 << 10..=1 << 30;

/// A message is moved by value until its handler has it, and may be on the stack so many times.
const COPIES: usize = if cfg!(debug_assertions) { 64 } else { 16 };
/// Messages up to this size fit into every stack.
pub(crate) const ALWAYS_FITS: usize = *ALLOWED.start() / COPIES;

/// Returns the stack size for our own threads, or None to leave it to the standard library.
pub(crate) fn checked_size(setting: Option<usize>) -> Result<Option<usize>, Failure> {
    match setting {
        Some(bytes) if !ALLOWED.contains(&bytes) => Err(Failure::msg(format!(
            "the stack of a thread has 64 KiB to 1 GiB, not {bytes} bytes"
        ))),
        None if std::env::var_os("RUST_MIN_STACK").is_none() => Ok(Some(DEFAULT)),
        set => Ok(set),
    }
}

#[derive(Default)]
pub(crate) struct Stacks {
    /// The result of [`checked_size`].
    own: Option<usize>,
    on_tokio: bool,
    /// The protocols that were warned about.
    warned: Mutex<Vec<TypeId>>,
}

impl Stacks {
    pub(crate) fn new(own: Option<usize>, on_tokio: bool) -> Stacks {
        Stacks {
            own,
            on_tokio,
            warned: Mutex::default(),
        }
    }

    /// Returns a warning, once for each protocol, if messages of `bytes` may overflow the stack.
    pub(crate) fn check(&self, protocol: TypeId, bytes: usize, dedicated: bool) -> Option<String> {
        let on_tokio = self.on_tokio && !dedicated;
        let of_std = || std::env::var("RUST_MIN_STACK").ok()?.parse().ok();
        let own = self.own.filter(|_| !on_tokio);
        let stack = own.or_else(of_std).unwrap_or(OF_STD);
        let mut warned = lock(&self.warned);
        if bytes <= stack / COPIES + stack / COPIES / 8 || warned.contains(&protocol) {
            return None;
        }
        warned.push(protocol);
        let (threads, setting) = match on_tokio {
            true => (
                "tokio's workers have by default",
                "`thread_stack_size` on tokio's builder",
            ),
            false => ("its thread has", "`System::builder().stack_size(…)`"),
        };
        let needed = bytes.saturating_mul(COPIES);
        let or_else = match needed <= *ALLOWED.end() {
            true => format!("or set {setting} to {} MiB", needed.div_ceil(1 << 20)),
            false => format!("since it is too large for {setting}"),
        };
        Some(format!(
            "takes {bytes} bytes, which may overflow the stack of {} KiB that {threads}, and abort \
             the process; put its large fields into a `Box`, {or_else}",
            stack >> 10,
        ))
    }
}
