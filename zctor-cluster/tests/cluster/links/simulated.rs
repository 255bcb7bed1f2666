//! The simulated link.

use zctor::sim::{self, SimSystem};
use zctor_cluster::link::{Endpoint, Link, LinkErrorKind, Simulated};

use super::conformance::{self, Case, frame, receive_all};
use super::support::{assert_fails, connect, send};

async fn listen(system: &SimSystem, name: &str) -> Box<dyn Endpoint> {
    Simulated::new(&system.node(name))
        .listen(name)
        .await
        .unwrap()
}

fn run(case: Case) {
    sim::explore(0..8, |system| async move {
        case(listen(&system, "a").await, listen(&system, "b").await).await;
    });
}

conformance::suite!(run);

#[test]
fn cut_after_any_byte_delivers_the_whole_frames_before_it() {
    // A frame of 10 bytes takes 14.
    for bytes in 0..3 * 14 {
        sim::explore(0..2, |system| async move {
            let (a, b) = (listen(&system, "a").await, listen(&system, "b").await);
            let (mut from, mut to) = connect(&*a, &*b).await;
            system
                .node("a")
                .route_to(&system.node("b"))
                .cut_after(bytes);
            for number in 0..3 {
                send(&mut from, &frame(number, 10)).await.unwrap();
            }
            assert_eq!(receive_all(&mut to, 10).await.0, bytes / 14);
            assert_eq!(receive_all(&mut from, 10).await.0, 0);
        });
    }
}

#[test]
fn unknown_node_is_unreachable() {
    sim::explore(0..1, |system| async move {
        let opened = listen(&system, "a").await.open("nowhere").await;
        assert_fails(opened, LinkErrorKind::Unreachable, &["nowhere"]);
    });
}
