//! TCP for the direct and the pinned link: addresses, dialing, accepting and sockets.

mod accept;
mod address;
mod dial;
mod socket;

pub(super) use accept::{Acceptor, Arrival};
pub(super) use address::Address;
pub(super) use dial::{dial, first_success, is_host_name, look_up};
pub(super) use socket::Socket;
