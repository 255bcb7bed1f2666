//! PEM files as editors save them, and as users mix them up.

use std::process::Command;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use zctor_cluster::link::LinkErrorKind::Config;
use zctor_cluster::link::{Direct, Link, Tls};

use super::certificates::{Authority, Identity};
use super::support::{Folder, assert_fails, assert_reaches, within};

/// Ways in which editors, shells and configuration files change a text.
pub const SPELLINGS: [fn(&str) -> Vec<u8>; 11] = [
    |text| text.replace('\n', "\r\n").into(),
    |text| format!("\u{feff}{text}").into(),
    |text| {
        format!("\u{feff}{text}")
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect()
    },
    |text| text.replace('\n', " \n    ").into(),
    |text| text.replace('\n', r"\n").into(),
    |text| text.replace('\n', r"\r\n").into(),
    |text| text.replace('\n', r"\\n").replace('/', r"\/").into(),
    |text| text.replace('\n', " ").into(),
    |text| format!("PEM=\"{}\"", text.trim_end()).into(),
    |text| text.replace("\n-----BEGIN", "-----BEGIN").trim_end().into(),
    |text| format!("Bag Attributes\nsubject=CN = Zürich\n\n{text}\n\n").into(),
];

#[test]
fn pem_in_common_spellings_is_read() {
    within(async move {
        let (authority, folder) = (Authority::new(), Folder::new());
        let Identity { certificate, key } = authority.issue("a");
        for spell in SPELLINGS {
            let trusted = folder.write(
                "ca.pem",
                spell(&(Authority::new().pem() + &authority.pem())),
            );
            let both = folder.write("a.pem", spell(&format!("{key}{certificate}")));
            let tls = Tls::from_files(trusted, &both, &both).unwrap();
            Direct::new("127.0.0.1:0")
                .tls(tls)
                .listen("a")
                .await
                .unwrap();
        }
    });
}

#[test]
fn unusable_file_is_named_with_its_fault() {
    let (authority, folder) = (Authority::new(), Folder::new());
    let Identity { certificate, key } = authority.issue("a");
    let der = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
    let cases: [(&str, Vec<u8>, &str); 14] = [
        (
            "a.pem",
            b"LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUI=".into(),
            "base64 -d",
        ),
        ("a.pem", certificate[28..200].into(), "bare base64"),
        ("a.pem", certificate[3..].into(), "its beginning is missing"),
        ("a.pem", b"/etc/tls/tls.crt".into(), "but a path"),
        (
            "ca.pem",
            Vec::new(),
            "no line `-----BEGIN CERTIFICATE-----`",
        ),
        ("ca.pem", vec![b'\n'; 2 << 20], "1 MiB"),
        ("a.pem", der.to_vec(), "-inform der"),
        ("a.pem", key.clone().into(), "the order is"),
        ("a.pem", certificate[..200].into(), "incomplete"),
        ("a.pem", certificate.replace("MII", "M?I").into(), "base64"),
        (
            "a.pem",
            certificate
                .replace("CERTIFICATE", "CERTIFICATE REQUEST")
                .into(),
            "yet to sign",
        ),
        ("a.key", certificate.clone().into(), "the order is"),
        (
            "a.key",
            key.replace("PRIVATE", "ENCRYPTED PRIVATE").into(),
            "openssl pkey",
        ),
        (
            "a.key",
            authority.issue("a").key.into(),
            "does not belong to the certificate",
        ),
    ];
    for (file, contents, words) in cases {
        let trusted = folder.write("ca.pem", authority.pem());
        let own = (
            folder.write("a.pem", &certificate),
            folder.write("a.key", &key),
        );
        let path = folder.write(file, contents);
        assert_fails(
            Tls::from_files(&trusted, &own.0, &own.1),
            Config,
            &[file, words],
        );
        std::fs::remove_file(path).unwrap();
        assert_fails(
            Tls::from_files(trusted, own.0, own.1),
            Config,
            &[file, "cannot be read"],
        );
    }
}

#[test]
fn key_in_base64_in_place_of_a_path_is_not_quoted() {
    let key = Authority::new().issue("a").key;
    let body: String = key.lines().filter(|line| !line.starts_with('-')).collect();
    for text in [format!("LS0tLS1CRUdJTiBQ{body}"), body] {
        let error = Tls::from_files(&text, &text, &text).unwrap_err();
        assert!(!error.to_string().contains(&text[30..60]), "{error}");
    }
}

#[test]
fn key_in_place_of_a_path_is_not_quoted() {
    let key = Authority::new().issue("a").key;
    let error = Tls::from_files(&key, &key, &key).unwrap_err().to_string();
    assert!(
        error.contains("Tls::from_pem") && !error.contains(&key[30..60]),
        "{error}"
    );
}

#[test]
#[ignore = "needs openssl"]
fn commands_of_the_manual_make_working_certificates() {
    let manual = std::fs::read_to_string("../docs/clusters/cluster-links.md").unwrap();
    let commands = manual
        .split("```")
        .find_map(|block| block.strip_prefix("sh\n"))
        .unwrap();
    for key in ["ec -pkeyopt ec_paramgen_curve:P-256", "ed25519", "rsa:2048"] {
        let (folder, commands) = (
            Folder::new(),
            commands.replace("ec -pkeyopt ec_paramgen_curve:P-256", key),
        );
        let output = Command::new("sh")
            .args(["-ec", &commands])
            .current_dir(&folder.0)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let [a, b] = ["alpha", "beta"].map(|node| {
            let own = |extension| folder.0.join(node).with_extension(extension);
            let tls = Tls::from_files(folder.0.join("ca.pem"), own("pem"), own("key")).unwrap();
            Direct::new("127.0.0.1:0").tls(tls).listen(node)
        });
        within(async { assert_reaches(&*a.await.unwrap(), &*b.await.unwrap()).await });
    }
}
