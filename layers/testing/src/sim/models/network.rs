//! Connections between nodes, modelled on TCP.
//!
//! A connection is two sockets. Each has a queue of the packets that travel to it, which arrive in
//! order. While the route is silent, or the node has no power, they stay in that queue: this
//! stands for retransmission.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind, Read};
use std::task::{Poll, Waker};
use std::time::Duration;

use crate::sim::models::route::RouteState;
use crate::sim::models::{draw, up_to};

/// Identifies a socket. Its peer is `id ^ 1`.
pub(crate) type SocketId = u64;
/// A node and a port.
pub(crate) type Address = (usize, u16);

#[derive(Default)]
pub(crate) struct Network {
    pub(crate) now: Duration,
    /// Indexed by the sender, and then by the receiver.
    pub(crate) routes: Vec<Vec<RouteState>>,
    pub(crate) powered: Vec<bool>,
    sockets: BTreeMap<SocketId, Socket>,
    next_socket: SocketId,
    listeners: BTreeMap<Address, Backlog>,
    /// The time at which the next packet arrives, as of the last call of `deliver`.
    pub(crate) next_due: Option<Duration>,
    /// Wakers for the caller to wake, without its lock.
    pub(crate) woken: Vec<Waker>,
    /// The routes on which `cut_after` has broken a connection, for the trace.
    pub(crate) cuts: Vec<(usize, usize)>,
}

#[derive(Default)]
struct Backlog {
    sockets: VecDeque<SocketId>,
    waker: Option<Waker>,
}

#[derive(Default)]
struct Socket {
    node: usize,
    peer_node: usize,
    /// The port that the peer has opened, once its `Open` has arrived.
    port: Option<u16>,
    /// True while a process or a backlog holds the socket.
    owned: bool,
    connected: bool,
    incoming: VecDeque<(Duration, Packet)>,
    unread: VecDeque<u8>,
    /// The bytes in `incoming`.
    in_flight: usize,
    /// The bytes that were read while the route back was silent. They still fill the window.
    unacknowledged: usize,
    sent_end: bool,
    received_end: bool,
    reset: bool,
    reader: Option<Waker>,
    writer: Option<Waker>,
}

enum Packet {
    Open(u16),
    Accepted,
    Data(Vec<u8>),
    End,
    Reset,
}

/// Stores `waker` in `slot`, and leaves the former one to the caller to drop.
fn pending<T>(slot: &mut Option<Waker>, waker: &mut Option<Waker>) -> Poll<T> {
    std::mem::swap(slot, waker);
    Poll::Pending
}

impl Network {
    pub(crate) fn add_node(&mut self, random: &mut fastrand::Rng) {
        self.powered.push(true);
        self.routes.push(Vec::new());
        for routes in &mut self.routes {
            routes.resize_with(self.powered.len(), || RouteState::new(random.fork()));
        }
    }

    fn socket(&mut self, id: SocketId) -> &mut Socket {
        self.sockets
            .get_mut(&id)
            .expect("a connection stays while one of its sockets is owned")
    }

    fn route_from(&mut self, id: SocketId) -> &mut RouteState {
        let Socket {
            node, peer_node, ..
        } = *self.socket(id);
        &mut self.routes[node][peer_node]
    }

    fn send(&mut self, from: SocketId, packet: Packet) {
        let route = self.route_from(from);
        let at = draw(&mut route.random, &route.delay).saturating_add(self.now);
        self.socket(from ^ 1).incoming.push_back((at, packet));
    }

    fn wake_reader(&mut self, id: SocketId) {
        let waker = self.socket(id).reader.take();
        self.woken.extend(waker);
    }

    fn wake_writer(&mut self, id: SocketId) {
        let waker = self.socket(id).writer.take();
        self.woken.extend(waker);
    }

    pub(crate) fn listen(&mut self, address: Address) -> io::Result<()> {
        if self.listeners.contains_key(&address) {
            return Err(ErrorKind::AddrInUse.into());
        }
        self.listeners.insert(address, Backlog::default());
        Ok(())
    }

    pub(crate) fn stop_listening(&mut self, address: Address) {
        let backlog = self.listeners.remove(&address).unwrap_or_default();
        self.woken.extend(backlog.waker);
        backlog.sockets.into_iter().for_each(|id| self.close(id));
    }

    /// Returns the next socket of a backlog, and the node of its peer.
    pub(crate) fn accept(
        &mut self,
        address: Address,
        waker: &mut Option<Waker>,
    ) -> Poll<(SocketId, usize)> {
        let backlog = self.listeners.entry(address).or_default();
        match backlog.sockets.pop_front() {
            Some(id) => Poll::Ready((id, self.socket(id).peer_node)),
            None => pending(&mut backlog.waker, waker),
        }
    }

    pub(crate) fn connect(&mut self, from: usize, (to, port): Address) -> SocketId {
        let id = self.next_socket;
        self.next_socket += 2;
        for (id, node, peer_node, owned) in [(id, from, to, true), (id ^ 1, to, from, false)] {
            let socket = self.sockets.entry(id).or_default();
            (socket.node, socket.peer_node, socket.owned) = (node, peer_node, owned);
        }
        self.send(id, Packet::Open(port));
        id
    }

    pub(crate) fn connected(
        &mut self,
        id: SocketId,
        waker: &mut Option<Waker>,
    ) -> Poll<io::Result<()>> {
        match self.socket(id) {
            socket if socket.connected => Poll::Ready(Ok(())),
            socket if socket.reset => Poll::Ready(Err(ErrorKind::ConnectionRefused.into())),
            socket => pending(&mut socket.reader, waker),
        }
    }

    pub(crate) fn read(
        &mut self,
        id: SocketId,
        buffer: &mut [u8],
        waker: &mut Option<Waker>,
    ) -> Poll<io::Result<usize>> {
        let socket = self.socket(id);
        if !socket.unread.is_empty() || socket.received_end || buffer.is_empty() {
            // A single `read` would stop where the ring wraps, which depends on its capacity.
            let count = buffer.len().min(socket.unread.len());
            socket.unread.read_exact(&mut buffer[..count])?;
            if self.route_from(id).silent {
                self.socket(id).unacknowledged += count;
            }
            self.wake_writer(id ^ 1);
            return Poll::Ready(Ok(count));
        }
        match socket.reset {
            true => Poll::Ready(Err(ErrorKind::ConnectionReset.into())),
            false => pending(&mut socket.reader, waker),
        }
    }

    pub(crate) fn write(
        &mut self,
        id: SocketId,
        bytes: &[u8],
        waker: &mut Option<Waker>,
    ) -> Poll<io::Result<usize>> {
        match self.socket(id) {
            socket if socket.reset => return Poll::Ready(Err(ErrorKind::ConnectionReset.into())),
            socket if socket.sent_end => return Poll::Ready(Err(ErrorKind::BrokenPipe.into())),
            _ if bytes.is_empty() => return Poll::Ready(Ok(0)),
            _ => {}
        }
        let peer = self.socket(id ^ 1);
        let used = peer.in_flight + peer.unread.len() + peer.unacknowledged;
        let route = self.route_from(id);
        let mut count = route.window.saturating_sub(used).min(bytes.len());
        if count == 0 {
            return pending(&mut self.socket(id).writer, waker);
        }
        if route.random.u8(..8) == 0 {
            count = 1 + up_to(&mut route.random, count - 1);
        }
        self.socket(id ^ 1).in_flight += count;
        self.send(id, Packet::Data(bytes[..count].to_vec()));
        Poll::Ready(Ok(count))
    }

    pub(crate) fn shut_down(&mut self, id: SocketId) {
        let socket = self.socket(id);
        if !std::mem::replace(&mut socket.sent_end, true) && !socket.reset {
            self.send(id, Packet::End);
            self.wake_writer(id);
        }
    }

    /// Closes a socket. Like TCP, it resets the connection if it has bytes that were not read.
    pub(crate) fn close(&mut self, id: SocketId) {
        match self.socket(id).unread.is_empty() {
            true => self.shut_down(id),
            false => self.reset(id),
        }
        self.release(id);
    }

    /// Takes a socket from its owner, and sends nothing.
    fn release(&mut self, id: SocketId) {
        let socket = self.socket(id);
        (socket.owned, socket.unread) = (false, VecDeque::new());
        self.wake_reader(id);
        self.wake_writer(id);
        self.wake_writer(id ^ 1);
        if !self.socket(id ^ 1).owned {
            self.sockets.remove(&id);
            self.sockets.remove(&(id ^ 1));
        }
    }

    /// Loses any number of the last packets that a socket has sent.
    fn lose_tail(&mut self, from: SocketId) {
        let sent = self.socket(from ^ 1).incoming.len();
        let kept = up_to(&mut self.route_from(from).random, sent);
        let peer = self.socket(from ^ 1);
        for (_, packet) in peer.incoming.drain(kept..) {
            if let Packet::Data(bytes) = packet {
                peer.in_flight -= bytes.len();
            }
        }
    }

    /// Breaks a connection at this socket. Its peer learns of that by a packet.
    fn reset(&mut self, id: SocketId) {
        if !std::mem::replace(&mut self.socket(id).reset, true) {
            self.lose_tail(id);
            self.send(id, Packet::Reset);
            self.wake_reader(id);
            self.wake_writer(id);
        }
    }

    fn select(&self, filter: impl Fn(&Socket) -> bool) -> Vec<SocketId> {
        let sockets = self.sockets.iter().filter(|(_, socket)| filter(socket));
        sockets.map(|(id, _)| *id).collect()
    }

    pub(crate) fn cut(&mut self, from: usize, to: usize) {
        for id in self.select(|socket| (socket.peer_node, socket.node) == (from, to)) {
            self.reset(id);
        }
    }

    pub(crate) fn set_window(&mut self, from: usize, to: usize, bytes: usize) {
        self.routes[from][to].window = bytes;
        for id in self.select(|socket| (socket.node, socket.peer_node) == (from, to)) {
            self.wake_writer(id);
        }
    }

    /// Loses the last packets of all sockets of a node, closed ones too.
    pub(crate) fn lose_power(&mut self, node: usize) {
        self.powered[node] = false;
        for id in self.select(|socket| socket.node == node) {
            self.lose_tail(id);
            // The packet that told of a reset or of the end may be among the lost ones.
            let socket = self.socket(id);
            (socket.reset, socket.sent_end) = (false, false);
            let peer = self.socket(id ^ 1);
            let has_answer = peer.connected || peer.reset || !peer.incoming.is_empty();
            if !has_answer
                && peer.owned
                && let Some(port) = self.socket(id).port.take()
            {
                // TCP repeats a SYN that has no answer.
                self.send(id ^ 1, Packet::Open(port));
            }
        }
    }

    /// Closes the sockets and listeners of a node. Without power, it cannot tell their peers.
    pub(crate) fn end_process(&mut self, node: usize) {
        self.listeners.retain(|(owner, _), backlog| {
            if *owner == node {
                self.woken.extend(backlog.waker.take());
            }
            *owner != node
        });
        for id in self.select(|socket| socket.node == node && socket.owned) {
            if self.powered[node] {
                self.close(id);
            } else {
                self.release(id);
            }
        }
    }

    /// Lets all packets arrive that are due.
    pub(crate) fn deliver(&mut self) {
        for id in self.select(|socket| {
            socket.unacknowledged > 0 && !self.routes[socket.node][socket.peer_node].silent
        }) {
            self.socket(id).unacknowledged = 0;
            self.wake_writer(id ^ 1);
        }
        loop {
            let mut next = None;
            for (id, socket) in &self.sockets {
                if let Some(&(at, _)) = socket.incoming.front()
                    && self.powered[socket.node]
                    && !self.routes[socket.peer_node][socket.node].silent
                    && next.is_none_or(|(first, _)| at < first)
                {
                    next = Some((at, *id));
                }
            }
            self.next_due = next.map(|(at, _)| at);
            let Some((_, id)) = next.filter(|(at, _)| *at <= self.now) else {
                return;
            };
            if let Some((_, packet)) = self.socket(id).incoming.pop_front() {
                self.arrive(id, packet);
            }
        }
    }

    fn arrive(&mut self, id: SocketId, packet: Packet) {
        let Socket {
            node,
            peer_node,
            owned,
            reset,
            ..
        } = *self.socket(id);
        if let Packet::Data(bytes) = &packet {
            self.socket(id).in_flight -= bytes.len();
        }
        match packet {
            Packet::Reset => {
                self.socket(id).reset = true;
                self.wake_writer(id);
            }
            _ if reset => return,
            Packet::Open(port) => {
                self.socket(id).port = Some(port);
                let Some(backlog) = self.listeners.get_mut(&(node, port)) else {
                    return self.reset(id);
                };
                backlog.sockets.push_back(id);
                self.woken.extend(backlog.waker.take());
                self.socket(id).owned = true;
                self.send(id, Packet::Accepted);
            }
            Packet::End if owned || self.socket(id).sent_end => self.socket(id).received_end = true,
            Packet::Accepted if owned => self.socket(id).connected = true,
            Packet::Data(bytes) if owned => {
                let cut = self.routes[peer_node][node].count(bytes.len());
                self.socket(id)
                    .unread
                    .extend(&bytes[..cut.unwrap_or(bytes.len())]);
                if cut.is_some() {
                    self.cuts.push((peer_node, node));
                    self.reset(id);
                }
            }
            Packet::End | Packet::Accepted | Packet::Data(_) => self.reset(id),
        }
        self.wake_reader(id);
    }
}
