//! Splits a URL, or libpq's `key=value` form, into parameters.
//!
//! In malformed text any part may be a piece of the password, so no error quotes the text.

use super::parameters::{Pairs, is_known};
use crate::base::percent;

const ENCODE: &str = "percent-encode special characters in the user name and the password: `/` as \
    %2F, `?` as %3F, `#` as %23, `@` as %40, `&` as %26 and `%` as %25";

/// Reads `user:password@host:port,host:port/database?name=value&name=value`.
pub(super) fn url(text: &str) -> Result<Pairs, String> {
    if text.contains(char::is_control) {
        return Err("it has a line break or another control character inside".into());
    }
    let (text, query) = text.split_once('?').unwrap_or((text, ""));
    let has_path = text.contains('/');
    let (authority, database) = text.split_once('/').unwrap_or((text, ""));
    // A URL that was copied from HTML or XML has `&amp;`.
    let query = query.split('&').map(|pair| pair.trim_start_matches("amp;"));
    let query = query.filter(|pair| !pair.is_empty());
    // A `/` or `?` in the password ends the authority early, and the real `@` follows it.
    let has_stray_at = |pair: &str| {
        pair.contains('@') && !pair.split_once('=').is_some_and(|(name, _)| is_known(name))
    };
    if database.contains('@') || query.clone().any(has_stray_at) {
        return Err(format!("it has an `@` after a `/` or `?`; {ENCODE}"));
    }
    if database.contains('=') {
        return Err("the name of its database has a `=`; begin the parameters with `?`".into());
    }
    let (login, servers) = authority.rsplit_once('@').unwrap_or(("", authority));
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    if percent::unescape(user).contains([':', ';', '=']) && password.is_empty() {
        return Err("its user name must be followed by a plain `:` and the password".into());
    }
    let servers: Result<Vec<_>, _> = servers.split(',').map(host_and_port).collect();
    let (hosts, ports): (Vec<_>, Vec<_>) = servers?.into_iter().unzip();
    let has_ports = ports.iter().any(|port| !port.is_empty());
    let ports = if has_ports {
        ports.join(",")
    } else {
        String::new()
    };
    let mut pairs = Pairs::new();
    for (name, value) in [
        ("user", user),
        ("host", &hosts.join(",")),
        ("port", &ports),
        ("dbname", database.trim_end_matches('/')),
    ] {
        if !value.is_empty() || (name == "dbname" && has_path) {
            pairs.push((name.to_owned(), percent::unescape(value)));
        }
    }
    for pair in query {
        let Some((name, value)) = pair.split_once('=') else {
            return Err(format!("one of its parameters has no `=`; {ENCODE}"));
        };
        if swallows_another(name, value) {
            return Err(
                "one of its parameters has a second `=`; separate parameters with `&`, \
                and write a `=` in a value as %3D"
                    .into(),
            );
        }
        pairs.push((percent::unescape(name), percent::unescape(value)));
    }
    // It comes last, because errors do not name the parameters that follow a password.
    if !password.is_empty() && !pairs.iter().any(|(name, _)| name == "password") {
        pairs.push(("password".to_owned(), percent::unescape(password)));
    }
    Ok(pairs)
}

fn host_and_port(server: &str) -> Result<(&str, &str), String> {
    let bracketed = server.strip_prefix('[').and_then(|s| s.split_once(']'));
    let (host, port) = match bracketed {
        Some((host, "")) => (host, ""),
        Some((host, rest)) => (host, rest.strip_prefix(':').unwrap_or("]")),
        None => server.split_once(':').unwrap_or((server, "")),
    };
    match port.bytes().all(|byte| byte.is_ascii_digit()) {
        true => Ok((host, port)),
        false => Err(format!(
            "its port is not a number; write `postgres://USER:PASSWORD@HOST:PORT/DATABASE`, put an \
             IPv6 address in brackets, and {ENCODE}"
        )),
    }
}

/// After a wrong separator, as in `user=ada;password=x`, one value has the next parameter in it.
fn swallows_another(name: &str, value: &str) -> bool {
    let mut free_text = ["password", "options"].iter();
    value.contains('=') && !free_text.any(|free| name.eq_ignore_ascii_case(free))
}

/// Reads `name=value name = 'a value'`. A backslash escapes the next character.
pub(super) fn settings(text: &str) -> Result<Pairs, String> {
    const FORM: &str = "write `host=HOST user=USER password='PASSWORD' dbname=DATABASE` with \
        spaces between the parameters, or a `postgres://` URL; if it is a file, put `./` before \
        its name";
    let (mut pairs, mut rest) = (Pairs::new(), text.trim_start());
    while !rest.is_empty() {
        let pair = rest.split_once('=');
        let pair = pair.map(|(name, after)| (name.trim_end(), after.trim_start()));
        let is_word = |name: &str| name.chars().all(|c| c.is_alphanumeric() || c == '_');
        let Some((name, after)) = pair.filter(|(name, _)| is_word(name)) else {
            return Err(format!("a part of it is not `name=value`; {FORM}"));
        };
        let inside = after.strip_prefix('\'');
        let (mut value, mut letters) = (String::new(), inside.unwrap_or(after).chars());
        loop {
            match (letters.next(), inside.is_some()) {
                (None, true) => return Err(format!("a quote is not closed; {FORM}")),
                (None, false) | (Some('\''), true) => break,
                (Some(letter), false) if letter.is_whitespace() => break,
                (Some('\\'), _) => value.extend(letters.next()),
                (Some(letter), _) => value.push(letter),
            }
        }
        if inside.is_none() && swallows_another(name, &value) {
            return Err(format!("a value without quotes has a `=`; {FORM}"));
        }
        pairs.push((name.to_owned(), value));
        rest = letters.as_str().trim_start();
    }
    Ok(pairs)
}
