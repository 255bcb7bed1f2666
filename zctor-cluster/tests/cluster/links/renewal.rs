//! Certificates that are renewed under a running node.

use std::path::Path;
use std::time::{Duration, SystemTime};
#[cfg(unix)]
use std::{
    io::{BufRead, BufReader, Read},
    path::PathBuf,
    process::{Command, Stdio},
};

use zctor_cluster::link::{Direct, Endpoint, Link, Tls};
use zctor_cluster::{Cluster, Config};

use super::certificates::{Authority, Identity};
use super::support::{Folder, accept, assert_reaches, connect, exchange, within};

const FILES: [&str; 3] = ["ca.crt", "tls.crt", "tls.key"];

pub fn write(folder: &Path, trusted: &str, own: &Identity) {
    for (file, text) in FILES.iter().zip([trusted, &own.certificate, &own.key]) {
        std::fs::write(folder.join(file), text).unwrap();
    }
}

pub fn read(folder: &Path) -> Tls {
    let [authority, certificate, key] = FILES.map(|file| folder.join(file));
    Tls::from_files(authority, certificate, key).unwrap()
}

/// Updates the files as Kubernetes does: they are links into `..data`, a link that is swapped.
#[cfg(unix)]
fn swap(folder: &Path, trusted: &str, own: &Identity) {
    use std::os::unix::fs::symlink;
    let generation = folder.join(format!("..{}", fastrand::u64(..)));
    std::fs::create_dir(&generation).unwrap();
    write(&generation, trusted, own);
    symlink(generation, folder.join("..new")).unwrap();
    std::fs::rename(folder.join("..new"), folder.join("..data")).unwrap();
    for file in FILES {
        let _ = symlink(Path::new("..data").join(file), folder.join(file));
    }
}

async fn listen(tls: Tls, node: &str) -> Box<dyn Endpoint> {
    let link = Direct::new("127.0.0.1:0").tls(tls);
    link.listen(node).await.unwrap()
}

/// Runs node `a` until stdin closes, if this process is the child of the test below.
#[cfg(unix)]
fn run_as_child() -> bool {
    let Some(folder) = std::env::var_os("ZCTOR_CERTIFICATES") else {
        return false;
    };
    let link = Direct::new("127.0.0.1:0").tls(read(&PathBuf::from(folder)));
    let system = zctor::System::new().unwrap();
    let node = Cluster::join(&system, Config::new("a", link))
        .wait()
        .unwrap();
    eprintln!("{}", node.address());
    let _ = std::io::stdin().read(&mut [0]);
    true
}

#[cfg(unix)]
#[test]
fn node_reports_expiry_and_a_mismatched_secret_and_takes_the_next_good_one() {
    if run_as_child() {
        return;
    }
    let test = std::thread::current().name().unwrap().to_owned();
    within(async move {
        let (old, new, folder) = (Authority::new(), Authority::new(), Folder::new());
        // The intermediate certificate is the first to expire.
        let issuer = old.intermediate_with(|it| {
            it.not_after = (SystemTime::now() + Duration::from_secs(132 * 3600)).into()
        });
        let mut own = issuer.issue("a");
        own.certificate += &issuer.pem();
        swap(&folder.0, &old.pem(), &own);
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args([&test, "--exact", "--nocapture"])
            .env("ZCTOR_CERTIFICATES", &folder.0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(child.stderr.take().unwrap())
            .lines()
            .map(Result::unwrap);
        let mut expect = |words: &[&str]| {
            let line = lines.next().unwrap();
            assert!(words.iter().all(|word| line.contains(word)), "{line}");
            line
        };
        let address = expect(&["127.0.0.1:"]);
        expect(&[
            "node `a` uses the certificate",
            "tls.crt",
            "expires in 5 days",
        ]);

        let renewed = new.issue("a");
        own.certificate.clone_from(&renewed.certificate);
        swap(&folder.0, &new.pem(), &own);
        expect(&[
            "node `a` keeps its earlier certificate",
            "tls.key` does not belong",
        ]);
        let (of_old, of_new) = (
            listen(old.tls("b"), "b").await,
            listen(new.tls("b"), "b").await,
        );
        of_old.open(&address).await.unwrap();
        assert!(of_new.open(&address).await.is_err());

        swap(&folder.0, &new.pem(), &renewed);
        while of_new.open(&address).await.is_err() {
            std::thread::sleep(Duration::from_millis(50));
        }
        assert!(of_old.open(&address).await.is_err());
        child.wait().unwrap();
    });
}

#[test]
fn rewritten_files_are_used_in_both_roles_and_open_lanes_stay() {
    within(async {
        let (old, new, folder) = (Authority::new(), Authority::new(), Folder::new());
        write(&folder.0, &old.pem(), &old.issue("a"));
        let a = listen(read(&folder.0), "a").await;
        let (mut one, mut other) = connect(&*a, &*listen(old.tls("b"), "b").await).await;
        write(&folder.0, &new.pem(), &new.issue("a"));
        let c = listen(new.tls("c"), "c").await;
        while futures_util::future::join(a.open(c.address()), accept(&*c))
            .await
            .1
            .is_err()
        {
            std::thread::sleep(Duration::from_millis(50));
        }
        assert_reaches(&*c, &*a).await;
        exchange(&mut one, &mut other).await;
    });
}

#[test]
fn later_start_uses_the_latest_files_unless_they_are_unusable() {
    within(async {
        let (old, new, folder) = (Authority::new(), Authority::new(), Folder::new());
        write(&folder.0, &old.pem(), &old.issue("a"));
        let tls = read(&folder.0);
        let mut half = new.issue("a");
        half.certificate.truncate(200);
        let expired = new.issue_with("a", |it| it.not_after = rcgen::date_time_ymd(2020, 1, 1));
        for (own, works) in [
            (half, &old),
            (expired, &old),
            (new.issue("other"), &old),
            (new.issue("a"), &new),
        ] {
            write(&folder.0, &new.pem(), &own);
            let a = listen(tls.clone(), "a").await;
            assert_reaches(&*a, &*listen(works.tls("b"), "b").await).await;
        }
        drop(folder);
        assert_reaches(&*listen(tls, "a").await, &*listen(old.tls("b"), "b").await).await;
    });
}

/// Waits until the problems of `system` are empty, or are one with these words.
fn until_reported(system: &zctor::System, words: Option<&str>) -> zctor_health::Report {
    loop {
        let report = zctor_health::collect(system);
        match (&report.problems[..], words) {
            ([], None) => return report,
            ([(_, problem)], Some(words)) if problem.text.contains(words) => return report,
            _ => std::thread::sleep(Duration::from_millis(50)),
        }
    }
}

#[test]
fn health_names_a_near_expiry_and_a_broken_renewal_until_the_node_leaves() {
    within(async {
        let (authority, folder) = (Authority::new(), Folder::new());
        let own = authority.issue_with("a", |params| {
            params.not_after = (SystemTime::now() + Duration::from_secs(3600)).into();
        });
        write(&folder.0, &authority.pem(), &own);
        let system = zctor::System::new().unwrap();
        let config = Config::new("a", Direct::new("127.0.0.1:0").tls(read(&folder.0)));
        let node = Cluster::join(&system, config).await.unwrap();
        let report = until_reported(&system, Some("tls.crt` will expire soon"));
        let expiry = &report.samples[0];
        assert_eq!(
            expiry.series.name,
            "zctor_cluster_certificate_expiry_seconds"
        );
        assert!((1.0..=3600.0).contains(&expiry.value), "{expiry:?}");

        write(&folder.0, &authority.pem(), &authority.issue("a"));
        until_reported(&system, None);
        std::fs::write(folder.0.join("tls.key"), own.key).unwrap();
        until_reported(&system, Some("the certificate cannot be reloaded: the key"));
        node.leave().await.unwrap();
        assert!(until_reported(&system, None).checks.is_empty());
    });
}
