//! HTTP requests to one inspector.

use std::fmt;
use std::io::Read;
use std::time::Duration;

use serde::de::{DeserializeOwned, IgnoredAny};
use ureq::http::{Response, Uri};
use ureq::{Agent, Body, RequestBuilder};

use crate::api::Refusal;
use crate::error::Error;

const TIME_LIMIT: Duration = Duration::from_secs(15);
const LARGEST_ANSWER: u64 = 64 << 20;

/// A blocking HTTP client for one inspector. It uses no proxy and follows no redirects, so that the
/// token is sent only to the given address.
pub struct Client {
    agent: Agent,
    /// Without a slash at the end.
    url: String,
    token: Option<String>,
}

/// Does not show the token.
impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").finish_non_exhaustive()
    }
}

impl Client {
    /// Creates a client for `HOST:PORT` or the URL of the inspector's page. The client does not
    /// connect until the first request. A token in the URL (`#token=…`) takes precedence over
    /// `token`.
    ///
    /// # Errors
    ///
    /// Fails if the address or the token is malformed.
    pub fn new(address: &str, token: Option<&str>) -> Result<Client, Error> {
        let (address, fragment) = address.split_once('#').unwrap_or((address, ""));
        let in_url = fragment
            .split('&')
            .find_map(|part| part.strip_prefix("token="));
        let token = in_url.or(token).filter(|token| !token.is_empty());
        if token.is_some_and(|token| !token.bytes().all(|byte| byte.is_ascii_graphic())) {
            return Err(Error::MalformedToken);
        }
        let url = base_url(address).ok_or_else(|| Error::Address(address.to_owned()))?;
        // No proxy and no redirects: the token goes to this address only.
        let config = Agent::config_builder()
            .proxy(None)
            .max_redirects(0)
            .http_status_as_error(false)
            .timeout_global(Some(TIME_LIMIT))
            .build();
        Ok(Client {
            agent: config.into(),
            url,
            token: token.map(str::to_owned),
        })
    }

    pub(crate) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Error> {
        let request = self.agent.get(format!("{}/api/{path}", self.url));
        self.read(self.with_headers(request).call())
    }

    /// Searches the keyed actors. Those that match get a row in the next frames.
    pub(crate) fn search_keys(&self, text: &str) -> Result<IgnoredAny, Error> {
        let request = self.agent.get(format!("{}/api/keys", self.url));
        self.read(self.with_headers(request.query("search", text)).call())
    }

    pub(crate) fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, &str)],
    ) -> Result<T, Error> {
        let request = self
            .agent
            .post(format!("{}/api/{path}", self.url))
            .query_pairs(query.iter().copied());
        self.read(self.with_headers(request).send(""))
    }

    pub(crate) fn no_inspector(&self, cause: impl ToString) -> Error {
        Error::NoInspector {
            url: self.url.clone(),
            cause: cause.to_string(),
        }
    }

    fn with_headers<B>(&self, request: RequestBuilder<B>) -> RequestBuilder<B> {
        let request = request.header("x-zctor-inspector", "1");
        match &self.token {
            Some(token) => request.header("authorization", format!("Bearer {token}")),
            None => request,
        }
    }

    fn read<T: DeserializeOwned>(
        &self,
        answer: Result<Response<Body>, ureq::Error>,
    ) -> Result<T, Error> {
        let mut answer = answer.map_err(|error| self.failure(error))?;
        // The limit of ureq itself counts the bytes before they are decompressed.
        let mut reader = answer.body_mut().as_reader().take(LARGEST_ANSWER + 1);
        let mut body = Vec::new();
        let length = reader
            .read_to_end(&mut body)
            .map_err(|error| self.failure(error.into()))?;
        if length as u64 > LARGEST_ANSWER {
            return Err(self.failure(ureq::Error::BodyExceedsLimit(LARGEST_ANSWER)));
        }
        if answer.status().is_success() {
            return serde_json::from_slice(&body).map_err(|error| self.no_inspector(error));
        }
        Err(match serde_json::from_slice::<Refusal>(&body) {
            Ok(refusal) if refusal.error != "token" => Error::Refused(refusal.text),
            Ok(_) if self.token.is_some() => Error::WrongToken,
            Ok(_) => Error::MissingToken,
            Err(_) => self.no_inspector(answer.status()),
        })
    }

    fn failure(&self, error: ureq::Error) -> Error {
        let cause = match error {
            ureq::Error::Io(error) => error.to_string(),
            ureq::Error::Timeout(_) => format!("timed out after {TIME_LIMIT:?}"),
            ureq::Error::HostNotFound | ureq::Error::ConnectionFailed => error.to_string(),
            _ => return self.no_inspector(error),
        };
        Error::Unreachable {
            url: self.url.clone(),
            cause,
        }
    }
}

fn base_url(address: &str) -> Option<String> {
    let is_url = address.contains("://");
    let rest = if is_url {
        address.strip_prefix("http://")?
    } else {
        address
    };
    let uri: Uri = format!("http://{rest}").parse().ok()?;
    let authority = uri.authority()?;
    // `Uri` reports a malformed port as no port, which would mean port 80.
    let port_is_valid = uri.port().is_some() || (is_url && authority.as_str() == authority.host());
    let host_is_valid = !authority.host().is_empty() && !authority.as_str().contains('@');
    (port_is_valid && host_is_valid)
        .then(|| format!("http://{authority}{}", uri.path().trim_end_matches('/')))
}
