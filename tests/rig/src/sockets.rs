//! The kernel's queues of a port.

use std::process::Command;

use crate::process::run;

/// Returns true while the kernel has connections or bytes that the server on `port` has not taken.
pub(crate) fn has_unread_input(mut ss: Command, port: u16) -> bool {
    // `ss` lets the kernel select the sockets. Reading /proc/net/tcp takes seconds under load, because
    // it lists thousands of sockets in TIME_WAIT.
    let filter = format!("sport = :{port}");
    let sockets = run(ss.args(["--no-header", "--tcp", "--numeric", "--all", &filter]));
    // The second column is the length of the receive queue.
    (sockets.lines()).any(|line| line.split_whitespace().nth(1) != Some("0"))
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};

    use super::*;
    use crate::port::{free_port, loopback};
    use crate::wait_until;

    #[test]
    #[ignore = "needs ss, of iproute2"]
    fn connections_and_bytes_are_unread_until_server_takes_them() {
        let port = free_port();
        let has_unread_input = |port| has_unread_input(Command::new("ss"), port);
        let listener = TcpListener::bind(loopback(port)).unwrap();
        let mut client = TcpStream::connect(loopback(port)).unwrap();
        wait_until("the connection is queued", || has_unread_input(port));
        let (mut server, _) = listener.accept().unwrap();
        assert!(!has_unread_input(port));
        client.write_all(b"x").unwrap();
        wait_until("the byte is queued", || has_unread_input(port));
        server.read_exact(&mut [0]).unwrap();
        assert!(!has_unread_input(port));
    }
}
