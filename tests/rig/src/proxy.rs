//! A TCP proxy in front of a loopback port, with the faults of a network.

mod cuts;
mod wire;

use std::io::{self, Read};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::thread::{self, JoinHandle};
use std::time::Duration;

pub use self::cuts::Cut;
use self::cuts::{Flow, Relay};
pub use self::wire::Counts;
use crate::port::loopback;

/// The connections that a fault strikes.
#[derive(Clone, Copy, Debug)]
pub enum Links {
    All,
    /// The connections whose first write has this name in its first 512 bytes, as the hello of a node
    /// without TLS does. The fault begins when these bytes arrive. A short name may match other bytes.
    From(&'static str),
}

#[derive(Clone, Copy)]
enum Fault {
    Refusal,
    BlackHole,
}

pub struct Proxy {
    shared: Arc<Shared>,
    acceptor: Option<JoinHandle<()>>,
}

struct Shared {
    port: u16,
    target: u16,
    is_wire: bool,
    /// Each link needs this lock to forward, so slow work under it is a black hole for all of them.
    state: Mutex<State>,
    /// Wakes the links in a black hole.
    changed: Condvar,
}

#[derive(Default)]
struct State {
    faults: Vec<(Fault, Links)>,
    links: Vec<Link>,
    /// The fate of the next request that contains these bytes.
    next_cut: Option<(Cut, &'static [u8])>,
    /// The bytes per second that each connection may send to the server.
    upload_rate: Option<u32>,
    latency: Duration,
    counts: Counts,
    accepted: u64,
    is_dropped: bool,
}

struct Link {
    number: u64,
    /// The first bytes of the client. Empty until they have arrived.
    greeting: Vec<u8>,
    /// The client's socket, and then the server's.
    sockets: Vec<Arc<TcpStream>>,
    is_stalled: bool,
}

impl Proxy {
    /// Starts a proxy for the loopback port `target`.
    pub fn to(target: u16) -> Proxy {
        Proxy::start(target, false)
    }

    /// Starts a proxy that counts the messages of PostgreSQL's clients, which need `sslmode=disable`.
    ///
    /// Its delay holds several requests at a time. [`Proxy::cut_next`] waits until two of them have the marker,
    /// and cuts all of them as one request. It does not limit uploads.
    pub fn to_postgres(target: u16) -> Proxy {
        Proxy::start(target, true)
    }

    fn start(target: u16, is_wire: bool) -> Proxy {
        let listener = TcpListener::bind(loopback(0)).unwrap();
        let shared = Arc::new(Shared {
            port: listener.local_addr().unwrap().port(),
            target,
            is_wire,
            state: Mutex::default(),
            changed: Condvar::new(),
        });
        let accepting = Arc::clone(&shared);
        let acceptor = Some(thread::spawn(move || accepting.accept(&listener)));
        Proxy { shared, acceptor }
    }

    pub fn port(&self) -> u16 {
        self.shared.port
    }

    pub fn counts(&self) -> Counts {
        self.shared.lock().counts
    }

    /// Returns the counts, and resets them.
    pub fn take_counts(&self) -> Counts {
        std::mem::take(&mut self.shared.lock().counts)
    }

    /// Closes the open connections. New ones work.
    pub fn cut(&self, links: Links) {
        self.shared
            .strike(&mut self.shared.lock(), Fault::Refusal, links);
    }

    /// Closes the open connections, and each new one immediately, until [`Proxy::heal`].
    pub fn refuse(&self, links: Links) {
        self.begin(Fault::Refusal, links);
    }

    /// Forwards nothing on open and new connections, not even their closing. After [`Proxy::heal`]
    /// the bytes arrive late, as when TCP repeats lost packets.
    pub fn black_hole(&self, links: Links) {
        self.begin(Fault::BlackHole, links);
    }

    /// Lets each connection send so many bytes per second to the server.
    pub fn limit_uploads(&self, rate: u32) {
        self.shared.lock().upload_rate = Some(rate);
    }

    /// Holds each request back for this time.
    pub fn delay(&self, latency: Duration) {
        self.shared.lock().latency = latency;
    }

    /// Cuts the connection of the next request to PostgreSQL that contains `marker`.
    pub fn cut_next(&self, marker: &'static [u8], cut: Cut) {
        self.shared.lock().next_cut = Some((cut, marker));
    }

    /// Returns true if a request has met the fault of [`Proxy::cut_next`].
    pub fn has_cut(&self) -> bool {
        self.shared.lock().next_cut.is_none()
    }

    /// Ends all faults.
    pub fn heal(&self) {
        let mut state = self.shared.lock();
        state.faults.clear();
        (state.next_cut, state.upload_rate) = (None, None);
        state.latency = Duration::ZERO;
        for link in &mut state.links {
            link.is_stalled = false;
        }
        self.shared.changed.notify_all();
    }

    fn begin(&self, fault: Fault, links: Links) {
        let mut state = self.shared.lock();
        state.faults.push((fault, links));
        self.shared.strike(&mut state, fault, links);
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.shared.lock().is_dropped = true;
        self.cut(Links::All);
        // Only a connection wakes the acceptor.
        if TcpStream::connect(loopback(self.port())).is_ok() {
            let _ = self.acceptor.take().map(JoinHandle::join);
        }
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    fn strike(&self, state: &mut State, fault: Fault, links: Links) {
        state.links.retain_mut(|link| link.survives(fault, links));
        self.changed.notify_all();
    }

    fn accept(self: Arc<Self>, listener: &TcpListener) {
        loop {
            let accepted = listener.accept();
            let mut state = self.lock();
            if state.is_dropped {
                return;
            }
            let Ok((client, _)) = accepted else {
                continue;
            };
            state.accepted += 1;
            let (client, number) = (Arc::new(client), state.accepted);
            let mut link = Link {
                number,
                greeting: Vec::new(),
                sockets: vec![Arc::clone(&client)],
                is_stalled: false,
            };
            if link.survives_all(&state.faults) {
                state.links.push(link);
                let shared = Arc::clone(&self);
                thread::spawn(move || {
                    let _ = shared.serve(number, &client);
                    shared.close(number);
                });
            }
        }
    }

    fn serve(&self, number: u64, client: &TcpStream) -> io::Result<()> {
        self.pass(number)?;
        let server = Arc::new(TcpStream::connect(loopback(self.target))?);
        let mut state = self.lock();
        let link = state.links.iter_mut().find(|link| link.number == number);
        let link = link.ok_or(io::ErrorKind::ConnectionAborted)?;
        link.sockets.push(Arc::clone(&server));
        drop(state);
        client.set_nodelay(true)?;
        server.set_nodelay(true)?;
        if self.is_wire {
            self.serve_wire(number, client, &server);
            return Ok(());
        }
        let relay = Relay::new(client, &server);
        thread::scope(|scope| {
            scope.spawn(|| {
                self.identify(number, client);
                self.forward(number, client, &server, |bytes| {
                    let latency = self.lock().latency;
                    thread::sleep(latency);
                    let rate = self.lock().upload_rate;
                    if let Some(rate) = rate {
                        thread::sleep(Duration::from_secs(bytes.len() as u64) / rate);
                    }
                    relay.request(bytes, || self.take_cut(bytes))
                });
            });
            self.forward(number, &server, client, |bytes| relay.answer(bytes));
        });
        Ok(())
    }

    /// Waits for the first bytes of a client, and applies the faults that name it.
    fn identify(&self, number: u64, client: &TcpStream) {
        let mut bytes = [0; 512];
        let length = client.peek(&mut bytes).unwrap_or(0);
        let State { links, faults, .. } = &mut *self.lock();
        links.retain_mut(|link| {
            if link.number != number {
                return true;
            }
            link.greeting = bytes[..length].to_vec();
            link.survives_all(faults)
        });
    }

    fn take_cut(&self, request: &[u8]) -> Option<Cut> {
        let next = self
            .lock()
            .next_cut
            .take_if(|(_, marker)| contains(request, marker));
        next.map(|(cut, _)| cut)
    }

    fn forward(
        &self,
        number: u64,
        mut from: &TcpStream,
        to: &TcpStream,
        deliver: impl Fn(&[u8]) -> io::Result<Flow>,
    ) {
        let mut buffer = vec![0; 1 << 16];
        let mut step = || {
            let read = from.read(&mut buffer);
            self.pass(number)?;
            match read? {
                0 => to.shutdown(Shutdown::Write).map(|()| Flow::Stop),
                length => deliver(&buffer[..length]),
            }
        };
        loop {
            match step() {
                Ok(Flow::Continue) => {}
                Ok(Flow::Stop) => return,
                Ok(Flow::Close) | Err(_) => return self.close(number),
            }
        }
    }

    /// Waits while a link is in a black hole. Fails if it has been closed.
    fn pass(&self, number: u64) -> io::Result<()> {
        let mut state = self.lock();
        loop {
            match state.links.iter().find(|link| link.number == number) {
                None => return Err(io::ErrorKind::ConnectionAborted.into()),
                Some(link) if link.is_stalled => state = self.changed.wait(state).unwrap(),
                Some(_) => return Ok(()),
            }
        }
    }

    fn close(&self, number: u64) {
        self.lock().links.retain(|link| link.number != number);
        self.changed.notify_all();
    }
}

impl Link {
    /// Applies a fault if this link is one of `links`. Returns false if the link must be closed.
    fn survives(&mut self, fault: Fault, links: Links) -> bool {
        let is_struck = match links {
            Links::All => true,
            Links::From(name) => contains(&self.greeting, name.as_bytes()),
        };
        self.is_stalled |= is_struck && matches!(fault, Fault::BlackHole);
        !(is_struck && matches!(fault, Fault::Refusal))
    }

    fn survives_all(&mut self, faults: &[(Fault, Links)]) -> bool {
        (faults.iter()).all(|&(fault, links)| self.survives(fault, links))
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        // This also wakes the threads that read them.
        for socket in &self.sockets {
            let _ = socket.shutdown(Shutdown::Both);
        }
    }
}

fn contains(bytes: &[u8], wanted: &[u8]) -> bool {
    bytes.windows(wanted.len()).any(|part| part == wanted)
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::time::Duration;

    use super::*;

    /// Returns a proxy for a server that repeats each byte.
    fn echo() -> Proxy {
        let listener = TcpListener::bind(loopback(0)).unwrap();
        let proxy = Proxy::to(listener.local_addr().unwrap().port());
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                thread::spawn(move || io::copy(&mut &stream, &mut &stream));
            }
        });
        proxy
    }

    fn connect(proxy: &Proxy) -> TcpStream {
        let stream = TcpStream::connect(loopback(proxy.port())).unwrap();
        stream.set_read_timeout(Some(crate::patience())).unwrap();
        stream
    }

    fn echoes(stream: &TcpStream) -> bool {
        repeats(stream, "x")
    }

    fn repeats(mut stream: &TcpStream, text: &str) -> bool {
        let mut answer = vec![0; text.len()];
        stream.write_all(text.as_bytes()).is_ok() && stream.read_exact(&mut answer).is_ok()
    }

    /// Sends `text` on each stream, and checks that no echo follows for a moment.
    fn assert_silent(streams: &[TcpStream], text: &str) {
        for stream in streams {
            let moment = Duration::from_millis(100);
            stream.set_read_timeout(Some(moment)).unwrap();
            assert!(!repeats(stream, text));
        }
    }

    fn assert_echo_arrives(streams: &[TcpStream], text: &str) {
        for mut stream in streams {
            stream.set_read_timeout(Some(crate::patience())).unwrap();
            stream.read_exact(&mut vec![0; text.len()]).unwrap();
        }
    }

    #[test]
    fn cut_closes_open_links_and_refusal_new_ones_too() {
        let proxy = echo();
        let open = connect(&proxy);
        assert!(echoes(&open));
        proxy.cut(Links::All);
        assert!(!echoes(&open) && echoes(&connect(&proxy)));
        proxy.refuse(Links::All);
        assert!(!echoes(&connect(&proxy)));
        proxy.heal();
        assert!(echoes(&connect(&proxy)));
    }

    #[test]
    fn black_hole_delivers_only_after_healing() {
        let proxy = echo();
        let open = connect(&proxy);
        assert!(echoes(&open));
        proxy.black_hole(Links::All);
        let streams = [open, connect(&proxy)];
        assert_silent(&streams, "x");
        proxy.heal();
        assert_echo_arrives(&streams, "x");
    }

    #[test]
    fn cut_request_reaches_server_as_named_and_gets_no_answer() {
        let cuts = [
            (Cut::Before, ""),
            (Cut::Halfway, "com"),
            (Cut::After, "commit"),
            (Cut::Late, "commit"),
            (Cut::Silent, "commit"),
        ];
        for (cut, expected) in cuts {
            let listener = TcpListener::bind(loopback(0)).unwrap();
            let proxy = Proxy::to(listener.local_addr().unwrap().port());
            proxy.cut_next(b"commit", cut);
            let mut client = connect(&proxy);
            client.write_all(b"commit").unwrap();
            let (mut server, mut received) = (listener.accept().unwrap().0, String::new());
            (&server).take(6).read_to_string(&mut received).unwrap();
            assert!(proxy.has_cut());
            assert_eq!(received, expected, "{cut:?}");
            let _ = server.write_all(b"Z\0\0\0\x05I");
            if cut == Cut::Silent {
                let moment = Duration::from_millis(100);
                client.set_read_timeout(Some(moment)).unwrap();
                let error = client.read(&mut [0]).unwrap_err();
                assert_eq!(error.kind(), io::ErrorKind::WouldBlock);
            } else {
                assert_eq!(client.read(&mut [0]).unwrap(), 0, "{cut:?}");
            }
        }
    }

    /// Returns the links of `ada` and of a client that names her only later.
    fn ada_and_bob(proxy: &Proxy) -> (TcpStream, TcpStream) {
        let (ada, bob) = (connect(proxy), connect(proxy));
        assert!(repeats(&ada, "ada") && repeats(&bob, "bob") && repeats(&bob, "ada"));
        (ada, bob)
    }

    #[test]
    fn refusal_for_one_client_spares_the_others() {
        let proxy = echo();
        let (ada, bob) = ada_and_bob(&proxy);
        proxy.refuse(Links::From("ada"));
        assert!(!echoes(&ada) && !repeats(&connect(&proxy), "ada"));
        assert!(echoes(&bob) && repeats(&connect(&proxy), "bob"));
    }

    #[test]
    fn black_hole_for_one_client_spares_the_others() {
        let proxy = echo();
        let (ada, bob) = ada_and_bob(&proxy);
        proxy.black_hole(Links::From("ada"));
        let streams = [ada, connect(&proxy)];
        assert_silent(&streams, "ada");
        assert!(echoes(&bob) && repeats(&connect(&proxy), "bob"));
        proxy.heal();
        assert_echo_arrives(&streams, "ada");
    }
}
