//! The errors of the program.

use std::{fmt, io};

use crate::text::printable;

/// An error of the command line, a request or the terminal. The displayed message has no control
/// characters, so a server's response cannot affect the terminal.
#[derive(Debug)]
#[non_exhaustive]
pub enum Error {
    /// The address is neither `HOST:PORT` nor an `http://` URL.
    Address(String),
    /// The token contains a character that is not visible ASCII, such as a space or a newline.
    MalformedToken,
    /// The inspector needs a token, and none was given.
    MissingToken,
    /// The inspector rejected the token.
    WrongToken,
    /// The connection failed, or the request timed out.
    Unreachable {
        /// The inspector's URL.
        url: String,
        /// The error of the connection.
        cause: String,
    },
    /// The server is not an inspector, or its API has a version that this program does not support.
    NoInspector {
        /// The server's URL.
        url: String,
        /// The reason why the response could not be read.
        cause: String,
    },
    /// The inspector refused a request. The string is the inspector's explanation.
    Refused(String),
    /// The standard output is not a terminal.
    NoTerminal,
    /// Reading keys or writing the output has failed.
    Io(io::Error),
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Error::Address(address) => {
                &format!("`{address}` is no address: use HOST:PORT or an http:// URL")
            }
            Error::MalformedToken => "a token has only visible ASCII characters: copy it again",
            Error::MissingToken => "the inspector needs a token: set ZCTOR_TOKEN, or use --token",
            Error::WrongToken => {
                "the token is wrong: use the one that the program gives its inspector"
            }
            Error::Unreachable { url, cause } => &format!(
                "no answer from {url}: {cause}. Does the program serve its inspector there?"
            ),
            Error::NoInspector { url, cause } => &format!(
                "{url} is no inspector that this zctor-top can read: {cause}. Check the port, and use the \
                 zctor-top of the program's release."
            ),
            Error::Refused(text) => text,
            Error::NoTerminal => "the output is no terminal: use --once for plain text",
            Error::Io(error) => &format!("cannot use the terminal: {error}"),
        };
        f.write_str(&printable(text))
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Error::Io(error) => Some(error),
            _ => None,
        }
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Error {
        Error::Io(error)
    }
}
