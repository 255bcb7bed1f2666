//! Handshakes of nodes that dial one another at the same time.

use super::world::World;
use super::{explore, generator};

#[test]
fn nodes_that_dial_at_once_keep_their_first_sessions() {
    explore(200, |system| async move {
        let world = World::start(&system, |_| {});
        world.settle().await;
        world.assert_no_node_left();
    });
}

#[test]
fn handshakes_that_are_cut_after_any_byte_are_repeated() {
    explore(250, |system| async move {
        let world = World::start(&system, |_| {});
        let mut random = generator(&system);
        for from in &world.nodes {
            for to in &world.nodes {
                from.route_to(to).cut_after(random.usize(..150));
            }
        }
        system.sleep(super::TIMEOUT / 4).await;
        system.heal();
        world.settle().await;
    });
}
