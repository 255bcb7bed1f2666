//! Faults of the network: delays, silence, cuts and partitions.

use std::fmt;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use crate::sim::models::network::Network;
use crate::sim::models::route::RouteState;
use crate::sim::nodes::node::SimNode;
use crate::sim::system::SimSystem;

const FOREIGN: &str = "the node belongs to another simulation";

/// One direction of the network between two nodes, returned by [`SimNode::route_to`]. Use it to
/// inject latency, partitions and broken connections. Its settings apply to all connections between
/// the two nodes, whichever node opened them, and survive restarts.
///
/// ```
/// use zctor::sim;
///
/// sim::explore(0..10, |system| async move {
///     let (a, b) = (system.node("a"), system.node("b"));
///     a.route_to(&b).cut_after(3);
///     let listener = b.listen(80)?;
///     let client = a.connect("b", 80).await?;
///     client.write_all(b"hello").await?;
///
///     let server = listener.accept().await?;
///     let (mut received, mut byte) = (Vec::new(), [0]);
///     while let Ok(1) = server.read(&mut byte).await {
///         received.extend(byte);
///     }
///     assert_eq!(received, b"hel");
///     std::io::Result::Ok(())
/// });
/// ```
#[derive(Debug, Clone)]
pub struct Route {
    from: SimNode,
    to: SimNode,
}

impl SimNode {
    /// Returns the route of the bytes that this node sends to `other`.
    ///
    /// # Panics
    /// If `other` belongs to another simulation.
    #[must_use]
    #[track_caller]
    pub fn route_to(&self, other: &SimNode) -> Route {
        assert!(Arc::ptr_eq(&self.sim, &other.sim), "{FOREIGN}");
        Route {
            from: self.clone(),
            to: other.clone(),
        }
    }
}

impl Route {
    /// Sets the range from which the latency of each later write is drawn: 100 µs to 1 ms by
    /// default. The bytes of a connection stay in order.
    ///
    /// # Panics
    /// If the range is empty.
    #[track_caller]
    pub fn set_delay(&self, delay: RangeInclusive<Duration>) {
        assert!(!delay.is_empty(), "the range of delays {delay:?} is empty");
        self.note(format_args!("takes {delay:?}"));
        self.change(|route| route.delay = delay);
    }

    /// Sets the number of bytes of a connection that can be written and not yet read: 256 KiB by
    /// default. A write waits while this window is full.
    pub fn set_window(&self, bytes: usize) {
        self.note(format_args!("has a window of {bytes} bytes"));
        self.with_network(|network, from, to| network.set_window(from, to, bytes));
    }

    /// Blocks all traffic in this direction without notifying either node, like a firewall that
    /// drops packets. The bytes arrive after [`heal`](Route::heal), because TCP would retransmit
    /// them.
    pub fn silence(&self) {
        self.note(format_args!("falls silent"));
        self.change(|route| route.silent = true);
    }

    /// Ends the silence, and cancels a [`cut_after`](Route::cut_after).
    pub fn heal(&self) {
        self.note(format_args!("heals"));
        self.change(RouteState::heal);
    }

    /// Breaks all connections between the two nodes. New connections can still be opened. The
    /// receiving node of this route notices immediately, and the sending node is notified over the
    /// opposite route.
    pub fn cut(&self) {
        self.note(format_args!("is cut"));
        self.with_network(Network::cut);
    }

    /// Lets `bytes` more bytes arrive, and then breaks the connection that carries the next byte.
    pub fn cut_after(&self, bytes: usize) {
        self.note(format_args!("will be cut after {bytes} bytes"));
        self.change(|route| route.cut_after = Some(bytes));
    }

    fn change(&self, change: impl FnOnce(&mut RouteState)) {
        self.with_network(|network, from, to| change(&mut network.routes[from][to]));
    }

    fn with_network(&self, work: impl FnOnce(&mut Network, usize, usize)) {
        let Route { from, to } = self;
        from.sim
            .with_network(|network| work(network, from.index, to.index));
    }

    fn note(&self, phrase: fmt::Arguments<'_>) {
        let to = self.to.name().escape_debug();
        self.from.note(format_args!("its route to {to} {phrase}"));
    }
}

impl SimSystem {
    /// [Silences](Route::silence) both directions between the nodes of `side` and all
    /// other nodes that exist.
    ///
    /// # Panics
    /// If a node belongs to another simulation.
    #[track_caller]
    pub fn partition<'a>(&self, side: impl IntoIterator<Item = &'a SimNode>) {
        let (mut inside, mut names) = (Vec::new(), Vec::new());
        for node in side {
            assert!(Arc::ptr_eq(&self.executor, &node.sim), "{FOREIGN}");
            inside.push(node.index);
            names.push(node.name());
        }
        self.executor
            .note(None, format_args!("a partition cuts off {names:?}"));
        self.executor.with_network(|network| {
            for (from, routes) in network.routes.iter_mut().enumerate() {
                for (to, route) in routes.iter_mut().enumerate() {
                    route.silent |= inside.contains(&from) != inside.contains(&to);
                }
            }
        });
    }

    /// [Heals](Route::heal) all routes. Their delays and windows are unchanged.
    pub fn heal(&self) {
        self.executor.note(None, format_args!("all routes heal"));
        self.executor.with_network(|network| {
            for route in network.routes.iter_mut().flatten() {
                route.heal();
            }
        });
    }
}
