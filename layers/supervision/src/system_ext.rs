//! [`SystemExt`]: the methods that this layer adds to a system.

use std::borrow::Borrow;

use zctor_runtime::System;
use zctor_runtime::internals::Sealed;

use crate::routing::topic;
use crate::routing::topic::{Topic, TopicError};

impl SystemExt for System {}

/// The methods of a [`System`] for topics and signals. The prelude imports this trait.
pub trait SystemExt: Borrow<System> + Sealed {
    /// Returns the topic of this system with this name, for values of the type `T`. The first call
    /// creates the topic, whether it comes from a publisher or a subscriber.
    ///
    /// The name is free again when the topic has neither clones nor subscribers. Topics and actors
    /// have separate namespaces.
    ///
    /// # Errors
    /// If there is a topic with this name whose values are of another type.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Session { Push(String), #[reply(usize)] Lines }
    /// struct SessionState(usize);
    /// #[handlers]
    /// impl SessionActor for SessionState {
    ///     fn push(&mut self, _value: String) { self.0 += 1 }
    ///     fn lines(&self) -> usize { self.0 }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let session = Session::spawn(&system, SessionState(0));
    /// system.topic("news")?.subscribe(session.recipient(Session::Push)).detach();
    /// system.topic("news")?.publish("rain".to_owned());
    /// assert_eq!(session.lines().wait()?, 1);
    /// assert!(system.topic::<u32>("news").is_err());
    /// # system.shutdown().wait() }
    /// ```
    fn topic<T: Clone + Send + 'static>(&self, name: &str) -> Result<Topic<T>, TopicError> {
        topic::topic(self.borrow(), name)
    }

    /// Waits for SIGTERM or Ctrl-C, or for the exit of `root`. Then stops `root` and shuts down. End the
    /// `main` of a service with it. It needs the feature `signals`.
    ///
    /// ```no_run
    /// # use zctor::{prelude::*, supervising::Task};
    /// # #[supervisor] enum App { #[child] Http(Task) }
    /// # struct AppState;
    /// # impl AppChildren for AppState {
    /// #     fn http(&mut self, _: &AppHandle) -> Child<Task> { Task::child(|stop| async { Ok(stop.await) }) }
    /// # }
    /// #[tokio::main]
    /// async fn main() -> zctor::Result<()> {
    ///     let system = System::on_tokio()?;
    ///     let app = App::spawn(&system, AppState);
    ///     system.shutdown_on_signal(&app).await
    /// }
    /// ```
    ///
    /// The one difference from [`shutdown`](System::shutdown) is that `root` is told to stop immediately, so a server
    /// in its last `Task` takes no new requests. Its open requests still find all other actors.
    ///
    /// The signal handlers are installed by this call, before the future is polled. They stay for the life of the
    /// process, so a second signal has no effect. Before this call a signal ends the process immediately, or is lost if
    /// the process has PID 1. So start the tree with `spawn` and not with `start`: its `Task`s then wait for this call,
    /// for at most 100 ms. On Windows only Ctrl-C is handled, and a second one ends the process.
    ///
    /// # Errors
    /// If `root` has given up, crashed or been killed; if the [shutdown](System::shutdown) fails; or if
    /// the handlers cannot be installed. The system has shut down in each case.
    #[cfg(all(feature = "signals", not(target_family = "wasm")))]
    fn shutdown_on_signal<P: zctor_runtime::Protocol>(
        &self,
        root: &zctor_runtime::Handle<P>,
    ) -> zctor_runtime::Shutdown {
        crate::supervision::signals::shutdown_on_signal(self.borrow(), root)
    }
}
