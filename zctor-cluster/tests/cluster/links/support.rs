//! Lanes as futures, a time limit, and temporary folders.

use std::future::poll_fn;
use std::path::PathBuf;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use futures_util::future::join;
use zctor_cluster::link::{Endpoint, Lane, LinkError, LinkErrorKind};

pub const PATIENCE: Duration = Duration::from_secs(120);

/// Runs a test outside of tokio, and fails if it hangs.
pub fn within(test: impl Future<Output = ()> + Send + 'static) {
    let (running, ended) = channel::<()>();
    let thread = std::thread::spawn(move || {
        let _running = running;
        futures_executor::block_on(test);
    });
    assert_ne!(
        ended.recv_timeout(PATIENCE),
        Err(RecvTimeoutError::Timeout),
        "the test hangs"
    );
    thread.join().unwrap();
}

/// Returns an address that no other test gets, even after its endpoint is gone.
pub fn reserved_address() -> String {
    format!("127.0.0.1:{}", crate::port::free_port())
}

pub async fn accept(endpoint: &dyn Endpoint) -> Result<Box<dyn Lane>, LinkError> {
    poll_fn(|cx| endpoint.poll_accept(cx)).await
}

/// Opens a lane from `a` to `b`, and returns both ends.
pub async fn connect(a: &dyn Endpoint, b: &dyn Endpoint) -> (Box<dyn Lane>, Box<dyn Lane>) {
    let open = async { a.open(b.address()).await.unwrap() };
    join(open, async { accept(b).await.unwrap() }).await
}

pub async fn send(lane: &mut Box<dyn Lane>, frame: &[u8]) -> Result<(), LinkError> {
    poll_fn(|cx| lane.poll_send(cx, frame)).await?;
    poll_fn(|cx| lane.poll_flush(cx)).await
}

pub async fn receive(lane: &mut Box<dyn Lane>) -> Result<Vec<u8>, LinkError> {
    poll_fn(|cx| lane.poll_receive(cx).map_ok(<[u8]>::to_vec)).await
}

/// Sends a frame each way.
pub async fn exchange(one: &mut Box<dyn Lane>, other: &mut Box<dyn Lane>) {
    send(one, b"ping").await.unwrap();
    assert_eq!(receive(other).await.unwrap(), b"ping");
    send(other, b"pong").await.unwrap();
    assert_eq!(receive(one).await.unwrap(), b"pong");
}

pub async fn assert_reaches(a: &dyn Endpoint, b: &dyn Endpoint) {
    let (mut one, mut other) = connect(a, b).await;
    exchange(&mut one, &mut other).await;
}

#[track_caller]
pub fn assert_fails<T>(result: Result<T, LinkError>, kind: LinkErrorKind, words: &[&str]) {
    let Err(error) = result else {
        panic!("no error, expected {kind:?} with {words:?}")
    };
    assert_eq!(error.kind(), kind, "{error}");
    for word in words {
        assert!(
            error.to_string().contains(word),
            "{word:?} is not in: {error}"
        );
    }
}

/// A folder that is removed when it is dropped.
pub struct Folder(pub PathBuf);

impl Folder {
    pub fn new() -> Self {
        let name = format!("zctor-{}-{:x}", std::process::id(), fastrand::u64(..));
        let path = std::env::temp_dir().join(name);
        std::fs::create_dir(&path).unwrap();
        Self(path)
    }

    pub fn write(&self, name: &str, contents: impl AsRef<[u8]>) -> PathBuf {
        let path = self.0.join(name);
        std::fs::write(&path, contents).unwrap();
        path
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
