//! [`Disguised`]: a link through which a simulated node looks like one of another release.

use std::task::{Context, Poll};

use zctor::sim::SimNode;
use zctor_cluster::link::{Endpoint, Lane, Link, LinkError, Opening, Simulated};

/// Removes the release from each hello, and sets the level in the first payload: 2 for 0.1.6, and 3 for 0.1.7.
#[derive(Debug)]
pub struct Disguised<T> {
    inner: T,
    level: u8,
}

pub fn disguised(node: &SimNode, level: u8) -> Disguised<Simulated> {
    let inner = Simulated::new(node);
    Disguised { inner, level }
}

impl Link for Disguised<Simulated> {
    fn listen(&self, node: &str) -> Opening<Box<dyn Endpoint>> {
        let endpoint = self.inner.listen(node);
        let level = self.level;
        Box::pin(async move {
            let inner = endpoint.await?;
            Ok(Box::new(Disguised { inner, level }) as _)
        })
    }
}

impl Endpoint for Disguised<Box<dyn Endpoint>> {
    fn address(&self) -> &str {
        self.inner.address()
    }

    fn open(&self, address: &str) -> Opening<Box<dyn Lane>> {
        let lane = self.inner.open(address);
        let level = self.level;
        Box::pin(async move {
            let inner = lane.await?;
            Ok(Box::new(Disguised { inner, level }) as _)
        })
    }

    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Result<Box<dyn Lane>, LinkError>> {
        let level = self.level;
        let lane = self.inner.poll_accept(cx);
        lane.map_ok(|inner| Box::new(Disguised { inner, level }) as _)
    }
}

impl Lane for Disguised<Box<dyn Lane>> {
    fn poll_send(&mut self, cx: &mut Context<'_>, frame: &[u8]) -> Poll<Result<(), LinkError>> {
        let mut frame = frame.to_vec();
        if frame.starts_with(b"zctor") {
            frame.truncate(frame.len() - 1 - env!("CARGO_PKG_VERSION").len());
        } else if let Some([5, 0, 1, level, .., 0]) = frame.get_mut(8..) {
            *level = self.level;
        }
        self.inner.poll_send(cx, &frame)
    }

    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), LinkError>> {
        self.inner.poll_flush(cx)
    }

    fn poll_close(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), LinkError>> {
        self.inner.poll_close(cx)
    }

    fn poll_receive(&mut self, cx: &mut Context<'_>) -> Poll<Result<&[u8], LinkError>> {
        self.inner.poll_receive(cx)
    }

    fn peer_address(&self) -> &str {
        self.inner.peer_address()
    }
}
