//! Logins to NATS: `.creds` files as they are pasted and renewed, and secrets with a line end.

use std::time::{SystemTime, UNIX_EPOCH};

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine};
use nkeys::KeyPair;
use serde_json::{Value, json};
use zctor_cluster::link::LinkErrorKind::{Authentication, Config};
use zctor_cluster::link::{Link, Nats};

use super::nats::reconnect;
use super::nats_server::Server;
use super::pem::SPELLINGS;
use super::support::{Folder, assert_fails, within};

/// An account, and the configuration of a server that knows only this account.
pub struct Account {
    key: KeyPair,
    pub config: String,
}

fn jwt(issuer: &KeyPair, subject: &KeyPair, mut nats: Value, expires: u64) -> String {
    let encode = |value: Value| BASE64_URL_SAFE_NO_PAD.encode(value.to_string());
    nats["version"] = 2.into();
    let claims = json!({
        "iss": issuer.public_key(), "sub": subject.public_key(), "iat": 1, "exp": expires, "nats": nats
    });
    let header = json!({ "typ": "JWT", "alg": "ed25519-nkey" });
    let signed = format!("{}.{}", encode(header), encode(claims));
    let signature = issuer.sign(signed.as_bytes()).unwrap();
    format!("{signed}.{}", BASE64_URL_SAFE_NO_PAD.encode(signature))
}

impl Account {
    pub fn new() -> Self {
        let (operator, key) = (KeyPair::new_operator(), KeyPair::new_account());
        let limits =
            json!({ "subs": -1, "conn": -1, "data": -1, "payload": -1, "wildcards": true });
        let config = format!(
            "operator: {:?}\nresolver: MEMORY\nresolver_preload: {{ {}: {:?} }}\nauthorization {{ timeout: 60 }}",
            jwt(&operator, &operator, json!({ "type": "operator" }), 0),
            key.public_key(),
            jwt(
                &operator,
                &key,
                json!({ "type": "account", "limits": limits }),
                0
            ),
        );
        Self { key, config }
    }

    /// Returns the `.creds` file of a new user, which expires in `seconds`.
    pub fn user(&self, seconds: i64) -> String {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        let (user, expires) = (
            KeyPair::new_user(),
            now.as_secs().saturating_add_signed(seconds),
        );
        let nats = json!({ "type": "user", "subs": -1, "data": -1, "payload": -1 });
        format!(
            "-----BEGIN NATS USER JWT-----\n{}\n------END NATS USER JWT------\n\n\
             ***** IMPORTANT *****\nKeep the seed below to yourself.\n\n\
             -----BEGIN USER NKEY SEED-----\n{}\n------END USER NKEY SEED------\n",
            jwt(&self.key, &user, nats, expires),
            user.seed().unwrap()
        )
    }
}

#[test]
#[ignore = "needs nats-server"]
fn credentials_in_common_spellings_log_in() {
    within(async {
        let (account, folder) = (Account::new(), Folder::new());
        let (server, text) = (Server::start(&account.config), account.user(86_400));
        let link = || Nats::new(server.url());
        link().credentials(&text).listen("a").await.unwrap();
        for spell in SPELLINGS {
            let file = folder.write("a.creds", spell(&text));
            link().credentials_file(file).listen("a").await.unwrap();
        }
    });
}

#[test]
fn unusable_credentials_are_refused_with_the_cause_and_not_quoted() {
    within(async {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let link = || Nats::new(listener.local_addr().unwrap().to_string());
        let (account, folder) = (Account::new(), Folder::new());
        let (text, other) = (account.user(60), account.user(60));
        let seed = |text: &str| {
            text.lines()
                .find(|it| it.starts_with("SU"))
                .unwrap()
                .to_owned()
        };
        let file = |text: &str| {
            link().credentials_file(folder.write(&fastrand::u64(..).to_string(), text))
        };
        for (link, cause) in [
            (file(&text[..200]), "no complete JWT"),
            (file(&text[..text.len() - 40]), "no complete seed"),
            (
                file(&text.replace(&seed(&text), &seed(&other))),
                "does not belong",
            ),
            (file(&BASE64_STANDARD.encode(&text)), "base64 -d"),
            (
                link().credentials("/etc/nats/a.creds"),
                "use `Nats::credentials_file`",
            ),
            (link().credentials_file(&text), "use `Nats::credentials`"),
            (link().credentials_file(seed(&text)), "cannot be read"),
            (link().credentials_file("a.creds\n"), "a line break"),
        ] {
            let result = link.listen("a").await.map(drop);
            assert!(!format!("{link:?} {result:?}").contains(&seed(&text)[10..30]));
            assert_fails(result, Config, &[cause]);
        }
    });
}

#[test]
#[ignore = "needs nats-server"]
fn refused_login_names_an_expiry_or_a_line_end() {
    within(async {
        let account = Account::new();
        let server = Server::start(&account.config);
        let link = || Nats::new(server.url());
        for (link, cause) in [
            (
                link().credentials(account.user(-7300)),
                "expired 2 hours ago",
            ),
            (link().token("right\n"), "the token begins or ends"),
            (
                link().user_and_password("shop", "right\n"),
                "the password begins or ends",
            ),
        ] {
            assert_fails(link.listen("a").await, Authentication, &[cause]);
        }
    });
}

#[test]
#[ignore = "needs nats-server"]
fn reconnect_uses_the_renewed_credentials_file() {
    within(async {
        let (old, new, folder) = (Account::new(), Account::new(), Folder::new());
        let server = Server::start(&old.config);
        let (link, port) = (Nats::new(server.url()), server.port.clone());
        let file = folder.write("a.creds", old.user(86_400));
        let a = link
            .clone()
            .credentials_file(file)
            .listen("a")
            .await
            .unwrap();
        folder.write("a.creds", new.user(86_400));
        drop(server);
        let _server = Server::start_at(&port, &new.config);
        let b = link
            .credentials(new.user(86_400))
            .listen("b")
            .await
            .unwrap();
        reconnect(&*a, &*b).await;
    });
}
