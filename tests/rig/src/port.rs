//! Ports that tests in parallel cannot take from one another.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Mutex;

use socket2::{Domain, Socket, Type};

static RESERVED: Mutex<Vec<Socket>> = Mutex::new(Vec::new());

/// Returns a loopback port on which nothing listens.
///
/// On Linux it stays reserved until the test process exits, even while its server is down: the kernel
/// gives it to no other socket, but a server that sets `SO_REUSEADDR` and names it can listen on it.
pub fn free_port() -> u16 {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    socket.set_reuse_address(true).unwrap();
    socket.bind(&loopback(0).into()).unwrap();
    let port = socket.local_addr().unwrap().as_socket().unwrap().port();
    // Other kernels would refuse the server too.
    if cfg!(target_os = "linux") {
        RESERVED.lock().unwrap().push(socket);
    }
    port
}

pub(crate) fn loopback(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}
