//! Large messages through a slow connection to NATS.

use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;

use futures_util::future::{join, join_all, select};
use futures_util::{FutureExt, StreamExt};
use zctor_cluster::link::{Lane, Link, Nats};

use super::conformance::frame;
use super::nats_server::Server;
use super::support::{accept, connect, exchange, receive, send, within};

const PART: usize = 64 << 10;

/// Copies at 1 Mbit/s or less behind a queue without a limit, and records the queue's peak.
fn throttle(mut from: TcpStream, mut to: TcpStream, peak: Arc<AtomicUsize>) {
    let (queue, chunks) = mpsc::channel::<Vec<u8>>();
    let length = Arc::new(AtomicUsize::new(0));
    let rest = Arc::clone(&length);
    thread::spawn(move || {
        let mut chunk = [0; 4096];
        while let Ok(count @ 1..) = from.read(&mut chunk) {
            peak.fetch_max(length.fetch_add(count, SeqCst) + count, SeqCst);
            let _ = queue.send(chunk[..count].to_vec());
        }
    });
    thread::spawn(move || -> io::Result<()> {
        to.set_nodelay(true)?;
        chunks.iter().try_for_each(|chunk| {
            thread::sleep(Duration::from_micros(8) * chunk.len() as u32);
            rest.fetch_sub(chunk.len(), SeqCst);
            to.write_all(&chunk)
        })
    });
}

/// Starts a slow proxy for one client. Returns its URL, and the peak of its longer queue.
pub fn slow_proxy(server: &Server) -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("nats://{}", listener.local_addr().unwrap());
    let (address, peak) = (
        format!("127.0.0.1:{}", server.port),
        Arc::new(AtomicUsize::new(0)),
    );
    let shared = Arc::clone(&peak);
    thread::spawn(move || -> io::Result<()> {
        let (client, server) = (listener.accept()?.0, TcpStream::connect(address)?);
        throttle(client.try_clone()?, server.try_clone()?, shared.clone());
        throttle(server, client, shared);
        Ok(())
    });
    (url, peak)
}

async fn flood(lane: &mut Box<dyn Lane>) {
    for number in 0..usize::MAX {
        send(lane, &frame(number, PART)).await.unwrap();
    }
}

#[test]
#[ignore = "needs nats-server"]
fn floods_from_and_to_a_slow_node_leave_its_idle_lane_a_short_queue() {
    within(async {
        let server = Server::start("");
        let (url, peak) = slow_proxy(&server);
        let slow = Nats::new(url).listen("slow").await.unwrap();
        let fast = Nats::new(server.url()).listen("fast").await.unwrap();
        let mut idle = connect(&*slow, &*fast).await;
        let (mut senders, mut receivers) = (Vec::new(), Vec::new());
        for (from, to) in [(&slow, &fast), (&fast, &slow)].repeat(2) {
            let (from, to) = connect(&**from, &**to).await;
            senders.push(from);
            receivers.push(to);
        }
        let first_frames = join_all(receivers.iter_mut().map(|lane| async {
            assert!(receive(lane).await.unwrap() == frame(0, PART));
        }));
        let progress = join(first_frames, exchange(&mut idle.0, &mut idle.1));
        select(join_all(senders.iter_mut().map(flood)), progress.boxed()).await;
        // Two seconds of the connection. One lane's window is 1 MiB.
        assert!(peak.load(SeqCst) < 250_000, "{peak:?}");
    });
}

#[test]
#[ignore = "needs nats-server"]
fn subject_of_a_lane_has_the_mark_by_which_the_last_release_keeps_to_a_budget() {
    within(async {
        let server = Server::start("");
        let url = server.url();
        let a = Nats::new(server.url()).listen("a").await.unwrap();
        let peer = async move {
            let client = async_nats::connect(url).await.unwrap();
            let mut inbox = client.subscribe("zctor.b.1-b").await.unwrap();
            let open =
                client.publish_with_reply("zctor.a.open", "zctor.b.1-b", "zctor lane 1?".into());
            open.await.unwrap();
            inbox.next().await.unwrap()
        };
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let peer = runtime.spawn(peer);
        let _lane = accept(&*a).await.unwrap();
        let answer = peer.await.unwrap();
        assert_eq!(answer.payload, "zctor lane 1!");
        assert!(answer.reply.unwrap().ends_with("-b"));
    });
}
