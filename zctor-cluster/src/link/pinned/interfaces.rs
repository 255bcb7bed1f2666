//! Chooses the addresses of this machine at which a node listens.

use std::io;
use std::net::IpAddr;

use crate::link::{LinkError, LinkErrorKind};

/// Peers dial all addresses, and a host of containers can have hundreds.
const MOST: usize = 16;

/// Returns the private addresses of this machine, with `preferred` first if it is private.
///
/// # Errors
///
/// Fails if there is none.
pub fn private_addresses(preferred: Option<IpAddr>) -> Result<Vec<IpAddr>, LinkError> {
    let listed = if_addrs::get_if_addrs().map(|mut interfaces| {
        interfaces.sort_by_key(|it| !it.is_oper_up());
        interfaces.iter().map(if_addrs::Interface::ip).collect()
    });
    choose(preferred, &listed)
}

/// A sandbox can forbid listing the interfaces. Then `preferred` is enough.
fn choose(
    preferred: Option<IpAddr>,
    listed: &io::Result<Vec<IpAddr>>,
) -> Result<Vec<IpAddr>, LinkError> {
    let (mut private, mut public) = (Vec::new(), Vec::new());
    let all = preferred.iter().chain(listed.iter().flatten());
    for ip in all.map(IpAddr::to_canonical).filter(|ip| is_routable(*ip)) {
        let list = if is_private(ip) {
            &mut private
        } else {
            &mut public
        };
        if list.len() < MOST && !list.contains(&ip) {
            list.push(ip);
        }
    }
    if !private.is_empty() {
        return Ok(private);
    }
    let public: Vec<_> = public.iter().map(IpAddr::to_string).collect();
    let found = match listed {
        Err(error) => format!("the network interfaces cannot be listed ({error})"),
        Ok(_) if public.is_empty() => "this machine has no private address".to_owned(),
        Ok(_) => format!(
            "this machine has no private address, and a node does not listen unasked at one that \
             may be public ({})",
            public.join(", ")
        ),
    };
    let message = format!(
        "{found}: pass the address at which the other nodes reach this one to \
         `StoreBuilder::node_host`; on Kubernetes that is `status.podIP`, and on a single machine \
         `127.0.0.1`"
    );
    Err(LinkError::new(LinkErrorKind::Config, message))
}

fn is_routable(ip: IpAddr) -> bool {
    let is_link_local = match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    !(is_link_local || ip.is_loopback() || ip.is_unspecified())
}

/// Returns true for the ranges of RFC 1918, for `100.64.0.0/10` and for `fc00::/7`.
fn is_private(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_private() || matches!(ip.octets(), [100, 64..128, ..]),
        IpAddr::V6(ip) => ip.is_unique_local(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ips(text: &str) -> Vec<IpAddr> {
        text.split(' ').map(|it| it.parse().unwrap()).collect()
    }

    #[test]
    fn only_private_addresses_are_chosen_and_the_preferred_comes_first() {
        let listed = Ok(ips(
            "127.0.0.1 ::1 169.254.0.7 fe80::1 192.0.2.1 2001:db8::1 172.32.0.1 \
            100.63.0.1 100.128.0.1 172.17.0.1 100.64.0.1 fd00::1 10.0.0.1",
        ));
        let chosen = |preferred: &str| choose(preferred.parse().ok(), &listed).unwrap();
        assert_eq!(
            chosen("::ffff:10.0.0.1"),
            ips("10.0.0.1 172.17.0.1 100.64.0.1 fd00::1")
        );
        for other in ["", "127.0.0.1", "192.0.2.1"] {
            assert_eq!(chosen(other), ips("172.17.0.1 100.64.0.1 fd00::1 10.0.0.1"));
        }
    }

    #[test]
    fn pod_with_only_a_global_address_is_told_the_address_and_the_setting() {
        let error = choose(None, &Ok(ips("::1 fe80::1 2001:db8::1"))).unwrap_err();
        for word in ["(2001:db8::1)", "node_host", "status.podIP"] {
            assert!(error.to_string().contains(word), "{error}");
        }
    }

    #[test]
    fn preferred_address_is_enough_if_interfaces_cannot_be_listed() {
        let listed = Err(io::Error::other("denied"));
        assert_eq!(
            choose("10.0.0.1".parse().ok(), &listed),
            Ok(ips("10.0.0.1"))
        );
        assert!(
            choose(None, &listed)
                .unwrap_err()
                .to_string()
                .contains("denied")
        );
    }
}
