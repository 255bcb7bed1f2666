//! Each `sslmode` against a server with real certificates.

use std::process::Command;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

use crate::postgres::{Folder, Server};
use crate::rig::{Node, connects, has, is_refused, succeeds};
use crate::support::{alone, within};

const ONLY_TLS: &str = "hostssl all all 127.0.0.1/32 password";

struct Authority(CertifiedIssuer<'static, KeyPair>);

fn named(name: &str) -> CertificateParams {
    let mut parameters = CertificateParams::new([name.to_owned()]).unwrap();
    parameters.distinguished_name.push(DnType::CommonName, name);
    parameters
}

impl Authority {
    fn new(name: &str) -> Authority {
        let mut parameters = named(name);
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Authority(CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap())
    }

    /// Writes `FILE.crt` and `FILE.key`.
    fn issue(&self, parameters: &CertificateParams, folder: &Folder, file: &str) {
        let key = KeyPair::generate().unwrap();
        let certificate = parameters.signed_by(&key, &self.0).unwrap();
        folder.write(&format!("{file}.crt"), &certificate.pem());
        folder.write(&format!("{file}.key"), &key.serialize_pem());
    }
}

/// A server with a certificate for `db.test`. Its authority is in `ca.crt`.
struct Secured {
    server: Server,
    authority: Authority,
    files: Folder,
}

impl Secured {
    fn start(access: &str) -> Secured {
        let (files, authority) = (Folder::new(), Authority::new("authority"));
        authority.issue(&named("db.test"), &files, "server");
        let file = |name| files.path().join(name).to_str().unwrap().to_owned();
        let server = Server::start_with(&[
            ("ssl", "on"),
            ("ssl_cert_file", &file("server.crt")),
            ("ssl_key_file", &file("server.key")),
            ("ssl_ca_file", &files.write("ca.crt", &authority.0.pem())),
            ("hba_file", &files.write("access", access)),
        ]);
        Secured {
            server,
            authority,
            files,
        }
    }

    /// `hostaddr` keeps the name away from DNS. A `$` in the query is the folder of the files.
    fn url(&self, host: &str, query: &str) -> String {
        let query = query.replace('$', self.files.path().to_str().unwrap());
        let url = self.server.url().replace("127.0.0.1", host);
        format!("{url}?hostaddr=127.0.0.1&{query}")
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn each_mode_checks_what_libpq_checks() {
    within(5, || {
        let db = Secured::start(ONLY_TLS);
        db.files
            .write("other.crt", &Authority::new("other").0.pem());
        for (host, query) in [
            ("wrong.test", "sslmode=allow"),
            ("wrong.test", ""),
            ("wrong.test", "sslmode=require"),
            ("wrong.test", "sslmode=verify-ca&sslrootcert=$/ca.crt"),
            ("db.test", "sslmode=verify-full&sslrootcert=$/ca.crt"),
        ] {
            connects(&db.url(host, query));
        }
        for (query, cause) in [
            ("sslmode=disable", "connect with `sslmode=require`"),
            ("sslrootcert=$/other.crt", "unknown issuer"),
            ("sslmode=require&sslrootcert=$/other.crt", "unknown issuer"),
            (
                "sslmode=verify-ca&sslrootcert=$/other.crt",
                "unknown issuer",
            ),
            (
                "sslmode=verify-full&sslrootcert=$/ca.crt",
                "not valid for name \"wrong.test\"",
            ),
            (
                "sslmode=require&sslrootcert=$/missing.crt",
                "cannot read `sslrootcert`",
            ),
            (
                "sslmode=require&sslrootcert=$/server.key",
                "PEM file with a certificate",
            ),
        ] {
            is_refused(&db.url("wrong.test", query), &[cause]);
        }

        let mut expired = named("db.test");
        expired.not_after = rcgen::date_time_ymd(2001, 1, 1);
        db.authority.issue(&expired, &db.files, "server");
        db.server.restart();
        for roots in ["ca.crt", "server.crt"] {
            let query = format!("sslmode=verify-full&sslrootcert=$/{roots}");
            is_refused(&db.url("db.test", &query), &["renew"]);
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn named_authority_without_a_mode_never_leads_to_plain_text() {
    within(5, || {
        let db = Secured::start("host all all 127.0.0.1/32 password");
        db.files
            .write("other.crt", &Authority::new("other").0.pem());
        let url = |query| db.url("wrong.test", query);
        connects(&url("sslrootcert=$/ca.crt"));
        is_refused(&url("sslrootcert=$/other.crt"), &["unknown issuer"]);
        connects(&url("sslrootcert=$/other.crt&sslmode=prefer"));

        let plain = Server::start();
        let authority = db.files.path().join("ca.crt");
        let url = format!("{}?sslrootcert={}", plain.url(), authority.display());
        is_refused(&url, &["does not offer TLS"]);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn files_may_have_byte_order_marks() {
    within(5, || {
        let db = Secured::start("hostssl all all 127.0.0.1/32 password clientcert=verify-ca");
        db.authority.issue(&named("client"), &db.files, "client");
        let marked = |name| format!("\u{feff}{}", db.files.read(name));
        db.files
            .write("other.crt", &Authority::new("other").0.pem());
        for name in ["client.crt", "client.key"] {
            db.files.write(name, &marked(name));
        }
        for bundle in [["ca.crt", "other.crt"], ["other.crt", "ca.crt"]] {
            db.files.write("bundle.crt", &bundle.map(marked).concat());
            let query = "sslmode=verify-full&sslrootcert=$/bundle.crt&sslcert=$/client.crt&sslkey=$/client.key";
            connects(&db.url("db.test", query));
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn verify_full_without_a_file_uses_the_roots_of_the_system() {
    within(5, || {
        let mut child = crate::support::child_process(|| {
            let url = std::env::var("URL").unwrap();
            match std::env::var("SSL_CERT_FILE").unwrap().ends_with("ca.crt") {
                true => connects(&url),
                false => is_refused(&url, &["unknown issuer"]),
            }
        });
        let db = Secured::start(ONLY_TLS);
        db.files
            .write("other.crt", &Authority::new("other").0.pem());
        child.env("URL", db.url("db.test", "sslmode=verify-full"));
        for roots in ["ca.crt", "other.crt"] {
            succeeds(child.env("SSL_CERT_FILE", db.files.path().join(roots)));
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn only_prefer_falls_back_to_plain_text() {
    within(5, || {
        let db = Secured::start("hostnossl all all 127.0.0.1/32 password");
        connects(&db.url("db.test", "sslmode=prefer"));
        is_refused(&db.url("db.test", "sslmode=require"), &["pg_hba.conf"]);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn login_is_bound_to_the_channel() {
    within(5, || {
        let db = Secured::start("hostssl all all 127.0.0.1/32 scram-sha-256");
        connects(&db.url("db.test", "sslmode=require&channel_binding=require"));
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn renewed_certificates_are_used_without_a_restart_of_the_node() {
    within(5, || {
        let db = Secured::start("hostssl all all 127.0.0.1/32 cert");
        let verified = "sslmode=verify-full&sslrootcert=$/ca.crt";
        is_refused(&db.url("db.test", verified), &["`sslcert` and `sslkey`"]);
        db.authority.issue(&named("postgres"), &db.files, "client");
        let url = db.url(
            "db.test",
            &format!("{verified}&sslcert=$/client.crt&sslkey=$/client.key"),
        );
        is_refused(
            &url.replace("client.key", "server.key"),
            &["is not the key"],
        );
        let node = Node::start(&url);
        node.deposit("alice", 1);

        let next = Authority::new("next");
        db.files.write("ca.crt", &next.0.pem());
        next.issue(&named("db.test"), &db.files, "server");
        next.issue(&named("postgres"), &db.files, "client");
        db.server.restart();
        assert_eq!(node.deposit("alice", 1), 2);
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL and openssl"]
fn certificates_made_as_in_the_manual_of_postgresql_work() {
    within(5, || {
        let db = Secured::start(ONLY_TLS);
        let install = |arguments: &str| {
            let mut openssl = Command::new("openssl");
            openssl
                .args(arguments.split(' '))
                .current_dir(db.files.path());
            db.files.write("server.crt", &succeeds(&mut openssl));
        };
        // It is marked as an authority, and has only a common name.
        install("req -new -x509 -key server.key -subj /CN=db.test");
        db.server.restart();
        let pinned = "sslmode=verify-full&sslrootcert=$/server.crt";
        connects(&db.url("db.test", pinned));
        is_refused(&db.url("wrong.test", pinned), &["not valid for name"]);

        // Before OpenSSL 3.2 this is a certificate of version 1.
        install("req -new -key server.key -subj /CN=db.test -out server.csr");
        install("x509 -req -in server.csr -signkey server.key");
        for version in ["TLSv1.2", "TLSv1.3"] {
            let setting = format!("ssl_max_protocol_version = '{version}'");
            db.server
                .folder()
                .write("data/postgresql.auto.conf", &setting);
            db.server.restart();
            connects(&db.url("wrong.test", "sslmode=require"));
        }
        connects(&db.url("db.test", pinned));
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn unverified_remote_server_of_a_private_network_is_logged_until_a_remedy() {
    let mut warnings = crate::warnings::logged("unverified server");
    let db = Secured::start("host all all 127.0.0.1/32 password");
    for (host, query, count) in [
        ("db.test", "sslmode=require", 1),
        // This mode falls back to plain text.
        ("db.test", "sslmode=prefer&sslrootcert=$/ca.crt", 1),
        ("db.test", "sslrootcert=$/ca.crt", 0),
        ("db.test", "sslmode=verify-full&sslrootcert=$/ca.crt", 0),
        ("db.test", "sslmode=no-verify", 0),
        ("db.test", "sslmode=disable", 0),
        ("localhost", "", 0),
    ] {
        assert_eq!(
            warnings(&db.url(host, query)).len(),
            count,
            "{host} {query}"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL and openssl"]
fn fall_back_to_plain_text_is_logged_once_with_its_cause() {
    within(20, || {
        let mut child = crate::support::child_process(|| {
            let system = zctor::System::new().unwrap();
            let store = zctor_durable::Store::open(&system, std::env::var("URL").unwrap());
            // The listing opens another connection.
            store.wait().unwrap().dead_letters(None, 1).wait().unwrap();
            system.shutdown().wait().unwrap();
        });
        let mut warnings = |url: String| {
            let output = child.env("URL", url).output().unwrap();
            let log = String::from_utf8(output.stderr).unwrap();
            assert!(output.status.success() && !log.contains("secret"), "{log}");
            let lines = log.lines().filter(|line| line.contains("not encrypted"));
            Vec::from_iter(lines.map(str::to_owned))
        };
        assert_eq!(warnings(Server::start().url()), [""; 0]);
        let db = Secured::start("hostnossl all all 127.0.0.1/32 password");
        let [warning] = warnings(db.url("db.test", "")).try_into().unwrap();
        has(&warning, &["refused the encrypted login", "pg_hba.conf"]);

        let db = Secured::start("host all all 127.0.0.1/32 password");
        assert_eq!(warnings(db.url("db.test", "")), [""; 0]);
        let openssl = |arguments: &str| {
            let mut openssl = Command::new("openssl");
            succeeds(
                openssl
                    .args(arguments.split(' '))
                    .current_dir(db.files.path()),
            )
        };
        let key = openssl("ecparam -genkey -noout -name secp521r1");
        db.files.write("p521.key", &key);
        let authority = openssl("req -new -x509 -sha512 -key p521.key -subj /CN=authority");
        db.files.write("p521.crt", &authority);
        let signed = "req -new -x509 -sha512 -key server.key -subj /CN=db.test -CA p521.crt \
            -CAkey p521.key -addext basicConstraints=CA:FALSE";
        db.files.write("server.crt", &openssl(signed));
        db.server.restart();
        let verified = db.url("db.test", "sslmode=verify-ca&sslrootcert=$/p521.crt");
        is_refused(&verified, &["authorities", "P-521"]);

        db.files.write("server.key", &key);
        db.files.write("server.crt", &authority);
        for version in ["TLSv1.2", "TLSv1.3"] {
            let setting = format!("ssl_max_protocol_version = '{version}'");
            (db.server.folder()).write("data/postgresql.auto.conf", &setting);
            db.server.restart();
            let [warning] = warnings(db.url("db.test", "")).try_into().unwrap();
            has(&warning, &["P-521", "`sslmode=require`"]);
            is_refused(&db.url("db.test", "sslmode=require"), &["P-521", "P-256"]);
        }
        assert_eq!(warnings(db.url("db.test", "sslmode=disable")), [""; 0]);
    });
}

#[allow(deprecated, reason = "the store uses ring too")]
fn install_provider(change: fn(&mut rustls::crypto::CryptoProvider)) {
    let mut provider = rustls::crypto::ring::default_provider();
    change(&mut provider);
    provider.install_default().unwrap();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn installed_provider_verifies_the_server() {
    alone(5, || {
        let db = Secured::start(ONLY_TLS);
        let verified = db.url("db.test", "sslmode=verify-full&sslrootcert=$/ca.crt");
        connects(&verified);
        // This provider can verify a handshake, but no chain of certificates.
        install_provider(|it| it.signature_verification_algorithms.all = &[]);
        connects(&db.url("db.test", "sslmode=require"));
        is_refused(&verified, &["unsupported algorithm", "CryptoProvider"]);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn provider_without_ciphers_fails_require_and_leaves_prefer_encrypted() {
    alone(5, || {
        install_provider(|it| {
            it.cipher_suites.clear();
            it.kx_groups.clear();
            it.signature_verification_algorithms.mapping = &[];
        });
        let db = Secured::start(ONLY_TLS);
        is_refused(
            &db.url("db.test", "sslmode=require"),
            &["CryptoProvider", "cipher suite"],
        );
        // The server takes only TLS, so its tables show an encrypted login. But the node can have no key.
        is_refused(
            &db.url("db.test", "sslmode=prefer"),
            &["cannot make the key", "CryptoProvider"],
        );
        assert_eq!(db.server.sql("SELECT count(*) FROM zctor.zctor_store"), "1");
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn warm_lone_call_with_tls_is_one_prepared_statement() {
    within(10, || {
        let db = Secured::start(ONLY_TLS);
        let node = Node::start(db.url("db.test", "sslmode=require"));
        crate::pipeline::assert_lone_calls_are_small(&db.server, &node);
        node.stop();
    });
}
