//! The rule for addresses that need no authentication.

use std::net::{IpAddr, Ipv4Addr};

/// Returns the address of `host` if it is on loopback.
///
/// No name is looked up: the query would leave the machine, and its answer can change.
pub(super) fn loopback(host: &str) -> Option<IpAddr> {
    if host.eq_ignore_ascii_case("localhost") {
        return Some(Ipv4Addr::LOCALHOST.into());
    }
    let address = host.parse::<IpAddr>().ok()?.to_canonical();
    address.is_loopback().then_some(address)
}

#[cfg(test)]
mod tests {
    use super::loopback;

    #[test]
    fn only_loopback_literals_and_localhost_are_loopback() {
        for host in [
            "127.0.0.1",
            "127.8.9.1",
            "::1",
            "::ffff:127.0.0.1",
            "LocalHost",
        ] {
            assert!(loopback(host).is_some(), "{host}");
        }
        for host in [
            "",
            "0.0.0.0",
            "::",
            "192.0.2.1",
            "127.0.0.1.invalid",
            "localhost.invalid",
        ] {
            assert!(loopback(host).is_none(), "{host}");
        }
    }
}
