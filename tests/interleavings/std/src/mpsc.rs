//! As much of a channel as the runtime needs.

use std::sync::Arc;
use std::sync::mpsc as real;
pub use std::sync::mpsc::{RecvError, RecvTimeoutError, SendError, TryRecvError};
use std::time::Duration;

use checker::elapsed as now;
use checker::world::{Event, Wait, step, wait, wake};

pub struct Sender<T> {
    real: real::Sender<T>,
    bell: Bell,
}

pub struct Receiver<T> {
    real: real::Receiver<T>,
    bell: Bell,
}

/// The address on which the receiver waits. Its drop rings, so the receiver notices that a sender has gone.
#[derive(Clone, Default)]
struct Bell(Arc<u8>);

impl Bell {
    fn event(&self) -> Event {
        Event::change_of(&*self.0)
    }
}

impl Drop for Bell {
    fn drop(&mut self) {
        wake(self.event(), 1);
    }
}

pub fn channel<T>() -> (Sender<T>, Receiver<T>) {
    let ((sender, receiver), bell) = (real::channel(), Bell::default());
    (
        Sender {
            real: sender,
            bell: bell.clone(),
        },
        Receiver {
            real: receiver,
            bell,
        },
    )
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Sender {
            real: self.real.clone(),
            bell: self.bell.clone(),
        }
    }
}

impl<T> Sender<T> {
    #[track_caller]
    pub fn send(&self, value: T) -> Result<(), SendError<T>> {
        step();
        wake(self.bell.event(), 1);
        self.real.send(value)
    }
}

impl<T> Receiver<T> {
    #[track_caller]
    pub fn try_recv(&self) -> Result<T, TryRecvError> {
        step();
        self.real.try_recv()
    }

    pub fn try_iter(&self) -> impl Iterator<Item = T> {
        std::iter::from_fn(|| self.try_recv().ok())
    }

    #[track_caller]
    pub fn recv(&self) -> Result<T, RecvError> {
        self.recv_timeout(Duration::MAX).map_err(|_| RecvError)
    }

    #[track_caller]
    pub fn recv_timeout(&self, limit: Duration) -> Result<T, RecvTimeoutError> {
        step();
        let deadline = now().saturating_add(limit);
        loop {
            match self.real.try_recv() {
                Err(TryRecvError::Empty) if now() >= deadline => {
                    return Err(RecvTimeoutError::Timeout);
                }
                Err(TryRecvError::Empty) => {
                    wait(Wait::for_event(self.bell.event(), Some(deadline)))
                }
                received => return received.map_err(|_| RecvTimeoutError::Disconnected),
            }
        }
    }
}
