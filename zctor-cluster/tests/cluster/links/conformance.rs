//! The promises of the link traits, as cases that each link must pass.
//!
//! A case gets the endpoints of the nodes `a` and `b`. It is one future that uses no clock and no
//! thread, so it also runs in a simulation.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Mutex;
use std::task::Poll;

use futures_util::future::join;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use zctor_cluster::link::LinkErrorKind::{Closed, Lost, Protocol, Unreachable};
use zctor_cluster::link::{Endpoint, Lane, LinkError, MAX_FRAME};

use super::support::{accept, assert_fails, assert_reaches, connect, exchange, receive, send};

type End = Box<dyn Endpoint>;
pub type Case = fn(End, End) -> Pin<Box<dyn Future<Output = ()> + Send>>;

/// Declares a test for each case, which passes it to `fn $run(Case)`.
macro_rules! suite {
    ($run:path) => { $crate::links::conformance::suite!($run, #[cfg(test)]); };
    ($run:path, #[$attribute:meta]) => {
        $crate::links::conformance::suite!($run, #[$attribute],
            either_end_can_send_first
            frames_of_all_lengths_arrive_whole_and_in_order
            both_directions_full_with_a_waker_each_lose_nothing
            unread_lane_stops_its_sender_and_no_other_lane
            closed_lane_delivers_its_frames_and_still_receives
            dropped_lane_delivers_a_prefix_and_then_only_errors
            dropped_lane_wakes_a_waiting_receiver
            dropped_lane_wakes_a_waiting_sender
            frame_over_the_limit_ends_only_its_lane
            dialing_each_other_at_once_gives_two_lanes
            endpoint_reaches_its_own_address
            dropped_endpoint_is_unreachable_and_its_lanes_stay
        );
    };
    ($run:path, #[$attribute:meta], $($case:ident)+) => {$(
        #[test]
        #[$attribute]
        fn $case() {
            $run(|a, b| Box::pin($crate::links::conformance::$case(a, b)));
        }
    )+};
}
pub(crate) use suite;

/// Returns bytes that differ by `number` and by position.
pub fn frame(number: usize, length: usize) -> Vec<u8> {
    let mut pattern = vec![0; length.min(251)];
    fastrand::Rng::with_seed(number as u64).fill(&mut pattern);
    let mut bytes = pattern.repeat(length / 251 + 1);
    bytes.truncate(length);
    bytes
}

/// Sends frames of the greatest length until the lane takes no more, and returns their number.
async fn fill(lane: &mut Box<dyn Lane>) -> usize {
    for number in 0..(64 << 20) / MAX_FRAME {
        let frame = frame(number, MAX_FRAME);
        match poll_fn(|cx| Poll::Ready(lane.poll_send(cx, &frame))).await {
            Poll::Ready(result) => result.unwrap(),
            Poll::Pending => return number,
        }
    }
    panic!("the lane took 64 MiB that the peer has not read");
}

/// Receives `frame(0, length)` and those after it. Returns their number, and the lane's end.
pub async fn receive_all(lane: &mut Box<dyn Lane>, length: usize) -> (usize, LinkError) {
    let mut count = 0;
    loop {
        match receive(lane).await {
            Ok(bytes) => assert!(bytes == frame(count, length), "frame {count} differs"),
            Err(error) => return (count, error),
        }
        count += 1;
    }
}

#[track_caller]
fn assert_ended(error: &LinkError) {
    assert!(matches!(error.kind(), Closed | Lost), "{error:?}");
}

// The cases.

pub async fn either_end_can_send_first(a: End, b: End) {
    assert_reaches(&*a, &*b).await;
    let (mut opened, mut accepted) = connect(&*a, &*b).await;
    exchange(&mut accepted, &mut opened).await;
    assert!(opened.certified_name().is_none_or(|name| name == "b"));
    assert!(accepted.certified_name().is_none_or(|name| name == "a"));
}

pub async fn frames_of_all_lengths_arrive_whole_and_in_order(a: End, b: End) {
    let edges = (3..=MAX_FRAME.ilog2()).flat_map(|power| (1 << power) - 5..=1 << power);
    let lengths: Vec<usize> = edges.chain((0..2000).map(|number| number % 70)).collect();
    let (mut from, mut to) = connect(&*a, &*b).await;
    let sender = async {
        for (number, &length) in lengths.iter().enumerate() {
            let frame = frame(number, length);
            poll_fn(|cx| from.poll_send(cx, &frame)).await.unwrap();
        }
        poll_fn(|cx| from.poll_flush(cx)).await.unwrap();
    };
    let receiver = async {
        for (number, &length) in lengths.iter().enumerate() {
            assert!(
                receive(&mut to).await.unwrap() == frame(number, length),
                "frame {number}"
            );
        }
    };
    join(sender, receiver).await;
}

pub async fn both_directions_full_with_a_waker_each_lose_nothing(a: End, b: End) {
    const FRAMES: usize = 48;
    let lanes = <[_; 2]>::from(connect(&*a, &*b).await).map(Mutex::new);
    let tasks = FuturesUnordered::new();
    for lane in &lanes {
        let sender = async move {
            for frame in (0..FRAMES).map(|number| frame(number, MAX_FRAME)) {
                poll_fn(|cx| lane.lock().unwrap().poll_send(cx, &frame))
                    .await
                    .unwrap();
            }
            poll_fn(|cx| lane.lock().unwrap().poll_flush(cx))
                .await
                .unwrap();
        };
        let receiver = async move {
            for frame in (0..FRAMES).map(|number| frame(number, MAX_FRAME)) {
                let same = poll_fn(|cx| {
                    lane.lock()
                        .unwrap()
                        .poll_receive(cx)
                        .map_ok(|it| it == frame)
                });
                assert!(same.await.unwrap());
            }
        };
        tasks.push(sender.boxed());
        tasks.push(receiver.boxed());
    }
    tasks.count().await;
}

pub async fn unread_lane_stops_its_sender_and_no_other_lane(a: End, b: End) {
    let (mut from, mut to) = connect(&*a, &*b).await;
    let (mut one, mut other) = connect(&*a, &*b).await;
    // The exchanges give a link the time to move frames to its next buffer.
    let mut sent = fill(&mut from).await;
    for _ in 0..200 {
        exchange(&mut one, &mut other).await;
        let frame = frame(sent, MAX_FRAME);
        sent += usize::from(
            poll_fn(|cx| Poll::Ready(from.poll_send(cx, &frame)))
                .await
                .is_ready(),
        );
    }
    assert!(
        sent < 200,
        "the lane took {sent} frames that the peer has not read"
    );
    let (closed, (received, end)) = join(
        poll_fn(|cx| from.poll_close(cx)),
        receive_all(&mut to, MAX_FRAME),
    )
    .await;
    assert_eq!((closed, received, end.kind()), (Ok(()), sent, Closed));
}

pub async fn closed_lane_delivers_its_frames_and_still_receives(a: End, b: End) {
    let (mut from, mut to) = connect(&*a, &*b).await;
    poll_fn(|cx| from.poll_send(cx, b"last")).await.unwrap();
    poll_fn(|cx| from.poll_close(cx)).await.unwrap();
    assert!(send(&mut from, b"late").await.is_err());
    assert_eq!(receive(&mut to).await.unwrap(), b"last");
    for _ in 0..2 {
        assert_fails(receive(&mut to).await, Closed, &[]);
    }
    send(&mut to, b"answer").await.unwrap();
    assert_eq!(receive(&mut from).await.unwrap(), b"answer");
}

pub async fn dropped_lane_delivers_a_prefix_and_then_only_errors(a: End, b: End) {
    let (mut from, mut to) = connect(&*a, &*b).await;
    let sent = fill(&mut from).await;
    drop(from);
    let (received, end) = receive_all(&mut to, MAX_FRAME).await;
    assert!(received <= sent);
    assert_ended(&end);
    assert_ended(&receive(&mut to).await.unwrap_err());
}

pub async fn dropped_lane_wakes_a_waiting_receiver(a: End, b: End) {
    let (mut one, other) = connect(&*a, &*b).await;
    let (result, ()) = join(receive(&mut one), async { drop(other) }).await;
    assert_ended(&result.unwrap_err());
}

pub async fn dropped_lane_wakes_a_waiting_sender(a: End, b: End) {
    let (mut from, to) = connect(&*a, &*b).await;
    let frame = frame(0, MAX_FRAME);
    let sender = async { while send(&mut from, &frame).await.is_ok() {} };
    join(sender, async { drop(to) }).await;
    assert_ended(&send(&mut from, b"again").await.unwrap_err());
    assert_ended(&receive(&mut from).await.unwrap_err());
}

pub async fn frame_over_the_limit_ends_only_its_lane(a: End, b: End) {
    let (mut from, mut to) = connect(&*a, &*b).await;
    assert_fails(
        send(&mut from, &vec![0; MAX_FRAME + 1]).await,
        Protocol,
        &[],
    );
    assert!(send(&mut from, b"next").await.is_err());
    assert!(receive(&mut from).await.is_err());
    assert!(receive(&mut to).await.is_err());
    assert_reaches(&*a, &*b).await;
}

pub async fn dialing_each_other_at_once_gives_two_lanes(a: End, b: End) {
    let (mut first, mut second) = join(connect(&*a, &*b), connect(&*b, &*a)).await;
    send(&mut first.0, b"first").await.unwrap();
    send(&mut second.1, b"second").await.unwrap();
    assert_eq!(receive(&mut second.0).await.unwrap(), b"second");
    assert_eq!(receive(&mut first.1).await.unwrap(), b"first");
}

pub async fn endpoint_reaches_its_own_address(a: End, _: End) {
    a.check_address(a.address()).unwrap();
    let (opened, accepted) = join(a.open(a.address()), accept(&*a)).await;
    exchange(&mut opened.unwrap(), &mut accepted.unwrap()).await;
}

pub async fn dropped_endpoint_is_unreachable_and_its_lanes_stay(a: End, b: End) {
    let (mut one, mut other) = connect(&*a, &*b).await;
    let address = b.address().to_owned();
    drop(b);
    exchange(&mut one, &mut other).await;
    assert_fails(a.open(&address).await, Unreachable, &[&address]);
    drop(a);
    exchange(&mut one, &mut other).await;
}
