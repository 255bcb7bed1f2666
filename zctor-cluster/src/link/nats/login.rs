//! The ways to log in to a NATS server.

use std::path::PathBuf;

use async_nats::ConnectOptions;
use rustls::pki_types::UnixTime;

use super::credentials::Credentials;
use crate::link::renewal::{Owner, Renewable, Role, Source, Text};
use crate::link::typed::trimmed;
use crate::link::{LinkError, LinkErrorKind};

const CREDENTIALS: Role = Role {
    name: "the credentials file",
    from_text: "Nats::credentials",
};

/// A login as the program has given it.
#[derive(Clone)]
pub(super) enum LoginSetting {
    Token(String),
    Password { user: String, password: String },
    Credentials(String),
    CredentialsFile(PathBuf),
}

/// A login that is ready for use.
pub(super) enum Login {
    None,
    Token(String),
    Password { user: String, password: String },
    Credentials(Source<Credentials>),
}

impl Login {
    /// Checks the setting, and begins to follow its file.
    pub(super) async fn start(
        setting: Option<LoginSetting>,
        owner: Owner,
    ) -> Result<Self, LinkError> {
        use LoginSetting::{CredentialsFile, Password, Token};
        let source = match setting {
            None => return Ok(Self::None),
            Some(
                Token(secret)
                | Password {
                    password: secret, ..
                },
            ) if secret.is_empty() => {
                let message = "the token or password for NATS is empty";
                return Err(LinkError::new(LinkErrorKind::Config, message));
            }
            Some(Token(token)) => return Ok(Self::Token(token)),
            Some(Password { user, password }) => return Ok(Self::Password { user, password }),
            Some(LoginSetting::Credentials(text)) => Source::from_texts(&[Text::new(
                "the text for `Nats::credentials`",
                text.as_bytes(),
            )?])?,
            Some(CredentialsFile(path)) => Source::from_files(&[(CREDENTIALS, &path)])?,
        };
        Ok(Self::Credentials(
            source.follow(owner, Credentials::check_dates).await,
        ))
    }

    pub(super) fn options(&self) -> ConnectOptions {
        match self {
            Self::None => ConnectOptions::new(),
            Self::Token(token) => ConnectOptions::with_token(token.clone()),
            Self::Password { user, password } => {
                ConnectOptions::with_user_and_password(user.clone(), password.clone())
            }
            Self::Credentials(source) => {
                let source = source.clone();
                ConnectOptions::with_auth_callback(move |nonce| {
                    std::future::ready(source.current().sign(&nonce))
                })
            }
        }
    }

    /// Returns a likely cause for which a server has refused this login.
    pub(super) fn suspicion(&self) -> Option<String> {
        // A secret is never trimmed, because any character may belong to it.
        let padded = |(name, text): (&str, &String)| {
            (trimmed(text) != text.as_str())
                .then(|| format!("the {name} begins or ends with a space, a line break or a quote"))
        };
        match self {
            Self::None => None,
            Self::Token(token) => padded(("token", token)),
            Self::Password { user, password } => [("user name", user), ("password", password)]
                .into_iter()
                .find_map(padded),
            Self::Credentials(source) => {
                let dates = source.current().check_dates(UnixTime::now().as_secs());
                dates.err().map(|error| error.to_string())
            }
        }
    }
}
