//! Decides from its head if a request is answered.

use std::net::IpAddr;

use hyper::header::{AUTHORIZATION, HOST, ORIGIN};
use hyper::http::request::Parts;
use hyper::http::uri::Authority;

use super::answer::Refusal;
use crate::settings::Settings;

pub(super) fn admit(settings: &Settings, request: &Parts) -> Result<(), Refusal> {
    let host = only(request, HOST.as_str())
        .filter(|host| is_own_host(settings, host))
        .filter(|host| request.uri.authority().is_none_or(|target| target == host))
        .ok_or(Refusal::ForeignHost)?;
    if request.headers.contains_key(ORIGIN)
        && !only(request, ORIGIN.as_str()).is_some_and(|origin| is_origin_of(origin, host))
    {
        return Err(Refusal::ForeignOrigin);
    }
    // The page holds no data, and other sites may link to it.
    if request.uri.path() == "/" {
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

fn is_origin_of(origin: &str, host: &str) -> bool {
    matches!(origin.split_once("://"), Some(("http" | "https", rest)) if rest.eq_ignore_ascii_case(host))
}
