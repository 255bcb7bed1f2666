//! Decides from its head if a request is answered.

use std::net::IpAddr;

use hyper::header::{AUTHORIZATION, HOST, ORIGIN};
use hyper::http::request::Parts;
use hyper::http::uri::Authority;

use super::answer::Refusal;
use super::target::Target;
use crate::settings::Settings;

/// The header of the page's own requests. Another site's page can send it only after a preflight,
/// which is refused like any request of that site.
const OWN_REQUEST: &str = "x-zctor-inspector";

/// Guards the inspector's own port.
pub(super) fn admit(settings: &Settings, request: &Parts, target: &Target) -> Result<(), Refusal> {
    let host = only(request, HOST.as_str())
        .filter(|host| is_own_host(settings, host))
        .filter(|host| request.uri.authority().is_none_or(|named| named == host))
        .ok_or(Refusal::ForeignHost)?;
    admit_at(Some(host), settings, request, target)
}

/// Guards the service in the user's server, whose host names are the user's concern.
pub(super) fn admit_mounted(
    settings: &Settings,
    request: &Parts,
    target: &Target,
) -> Result<(), Refusal> {
    // HTTP/2 has the host in the URI.
    let host = request.uri.authority().map(Authority::as_str);
    let host = host.or_else(|| only(request, HOST.as_str()));
    admit_at(host, settings, request, target)
}

fn admit_at(
    host: Option<&str>,
    settings: &Settings,
    request: &Parts,
    target: &Target,
) -> Result<(), Refusal> {
    if request.headers.contains_key(ORIGIN) && !is_same_origin(request, host) {
        return Err(Refusal::ForeignOrigin);
    }
    // The page holds no data, and other sites may link to it.
    if target.is_page() {
        return Ok(());
    }
    // Browsers send no `Origin` for the images and scripts of other sites.
    let mut sites = request.headers.get_all("sec-fetch-site").iter();
    if sites.any(|site| site != "same-origin" && site != "none") {
        return Err(Refusal::ForeignOrigin);
    }
    let Some(token) = &settings.token else {
        return Ok(());
    };
    match only(request, AUTHORIZATION.as_str()).and_then(|value| value.split_once(' ')) {
        Some((scheme, text)) if scheme.eq_ignore_ascii_case("bearer") && token.matches(text) => {
            Ok(())
        }
        _ => Err(Refusal::Token),
    }
}

/// Returns a header that occurs exactly once.
fn only<'a>(request: &'a Parts, name: &str) -> Option<&'a str> {
    let mut values = request.headers.get_all(name).iter();
    values
        .next()
        .filter(|_| values.next().is_none())?
        .to_str()
        .ok()
}

/// Refuses names that another site could point at this machine (DNS rebinding). The port is free,
/// since tunnels and containers change it.
fn is_own_host(settings: &Settings, host: &str) -> bool {
    let Some(authority) = host
        .parse::<Authority>()
        .ok()
        .filter(|_| !host.contains('@'))
    else {
        return false;
    };
    let name = authority.host();
    let address = name.trim_matches(['[', ']']).parse::<IpAddr>();
    address.is_ok_and(|address| address.to_canonical().is_loopback() || settings.token.is_some())
        || name.eq_ignore_ascii_case("localhost")
        || settings
            .hosts
            .iter()
            .any(|allowed| allowed.eq_ignore_ascii_case(name))
}

/// A proxy may have replaced `Host`, so the browser's own word counts too. Browsers give that word
/// only over HTTPS and on localhost, which is the reason for the page's header.
fn is_same_origin(request: &Parts, host: Option<&str>) -> bool {
    let origin = only(request, ORIGIN.as_str());
    origin
        .zip(host)
        .is_some_and(|(origin, host)| is_origin_of(origin, host))
        || only(request, "sec-fetch-site") == Some("same-origin")
        || request.headers.contains_key(OWN_REQUEST)
}

fn is_origin_of(origin: &str, host: &str) -> bool {
    matches!(origin.split_once("://"), Some(("http" | "https", rest)) if rest.eq_ignore_ascii_case(host))
}
