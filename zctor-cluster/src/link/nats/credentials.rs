//! The contents of a `.creds` file: a user's JWT, and the seed of the key that proves it.

use async_nats::{Auth, AuthError};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use nkeys::KeyPair;
use serde::Deserialize;

use crate::link::LinkError;
use crate::link::renewal::{BEGIN_IN_BASE64, Renewable, Text, Validity};

pub(super) struct Credentials {
    jwt: String,
    claims: Claims,
    key: KeyPair,
    name: String,
}

/// The fields of the JWT that explain a refusal beforehand. Only the server verifies them.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Claims {
    sub: String,
    iat: u64,
    nbf: u64,
    exp: u64,
    nats: Permissions,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Permissions {
    /// The server asks for no proof of the key.
    bearer_token: bool,
}

impl Renewable for Credentials {
    const KIND: &'static str = "credentials";

    fn parse(texts: &[Text]) -> Result<Self, LinkError> {
        let text = &texts[0];
        let words = || text.lines.split_whitespace();
        let Some((jwt, claims)) = words().find_map(|word| Some((word, claims(word)?))) else {
            return Err(text.error(if text.lines.contains(BEGIN_IN_BASE64) {
                "is in base64, as a Kubernetes Secret shows it: decode it with `base64 -d`"
            } else if text.is_path() {
                "is a path: use `Nats::credentials_file`"
            } else {
                "has no complete JWT: a `.creds` file has it below `-----BEGIN NATS USER JWT-----`"
            }));
        };
        let Some(key) = words().find_map(seed) else {
            return Err(text.error(
                "has no complete seed: a `.creds` file has it below `-----BEGIN USER NKEY SEED-----`",
            ));
        };
        if key.public_key() != claims.sub && !claims.nats.bearer_token {
            return Err(text.error("has a seed that does not belong to its JWT"));
        }
        Ok(Self {
            jwt: jwt.to_owned(),
            claims,
            key,
            name: text.name.clone(),
        })
    }

    fn name(&self) -> &str {
        &self.name
    }

    fn validity(&self) -> Option<Validity> {
        let Claims { iat, nbf, exp, .. } = self.claims;
        (exp > 0).then_some(Validity {
            from: iat.max(nbf),
            until: exp,
        })
    }
}

impl Credentials {
    pub(super) fn sign(&self, nonce: &[u8]) -> Result<Auth, AuthError> {
        let mut auth = Auth::new();
        auth.jwt = Some(self.jwt.clone());
        auth.signature = Some(self.key.sign(nonce).map_err(AuthError::new)?);
        Ok(auth)
    }
}

fn claims(word: &str) -> Option<Claims> {
    let [_, claims, signature] = word.split('.').collect::<Vec<_>>()[..] else {
        return None;
    };
    // The 64 bytes of Ed25519. Fewer mean that the line was cut or wrapped.
    let decode = |part: &str| {
        BASE64_URL_SAFE_NO_PAD
            .decode(part.trim_end_matches('='))
            .ok()
    };
    decode(signature).filter(|bytes| bytes.len() == 64)?;
    serde_json::from_slice(&decode(claims)?).ok()
}

fn seed(word: &str) -> Option<KeyPair> {
    const LENGTH: usize = 58;
    (word.len() == LENGTH).then(|| KeyPair::from_seed(word).ok())?
}
