//! Requests as a proxy passes them on, and a real nginx (Debian: nginx):
//! `cargo test -p zctor-inspector --test inspector proxied -- --ignored`.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::time::Instant;

use crate::clerks::clerk;
use crate::client::{ANY_PORT, Client, PATIENCE, Response, eventually, quick, system};

/// Sends a request in HTTP/1.0, whose answer has no chunks and ends with the connection.
pub fn send(address: SocketAddr, line: &str, headers: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let request = format!("{line} HTTP/1.0\r\n{headers}\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    stream
}

/// Reads an open stream up to a line that contains `text`.
#[track_caller]
pub fn next_line(stream: TcpStream, text: &str) {
    let begun = Instant::now();
    // Empty lines keep the stream alive, so its read timeout is not enough.
    let lines = BufReader::new(stream).lines();
    let mut lines = lines.take_while(|_| begun.elapsed() < PATIENCE);
    assert!(lines.any(|line| line.unwrap().contains(text)), "no {text}");
}

#[test]
fn origin_that_differs_from_host_needs_the_word_of_browser_or_page() {
    let client = Client::new(quick().controls(true));
    let bank = clerk(&client.system, "bank");
    let path = format!("/api/actors/{}/resume", bank.id().get());
    let refused = "403 foreign_origin";
    for (method, header, outcome) in [
        ("POST", "Accept: */*", refused),
        ("POST", "Sec-Fetch-Site: same-origin", "200"),
        ("POST", "X-Zctor-Inspector: 1", "200"),
        (
            "POST",
            "X-Zctor-Inspector: 1\r\nSec-Fetch-Site: cross-site",
            refused,
        ),
        (
            "OPTIONS",
            "Access-Control-Request-Headers: x-zctor-inspector",
            refused,
        ),
    ] {
        let headers = ["Host: 127.0.0.1:7070", "Origin: http://shop.test", header];
        let answer = client.with_headers(&format!("{method} {path}"), &headers);
        assert_eq!(answer.outcome(), outcome, "{header}");
    }
}

#[test]
fn only_the_declared_prefix_and_double_slashes_are_removed() {
    let client = Client::new(quick().path_prefix("/ops/inspector/"));
    for (path, status) in [
        ("/ops/inspector", 200),
        ("/ops/inspector/", 200),
        ("/ops/inspector/api/live?since=1", 200),
        ("/ops/inspector/healthz", 200),
        ("/api/live", 200),
        ("//", 200),
        ("//api/live", 200),
        ("/ops/inspectorapi/live", 404),
        ("/metrics/api/live", 404),
    ] {
        assert_eq!(
            client.request(&format!("GET {path}")).status,
            status,
            "{path}"
        );
    }
    let error = quick().path_prefix("ops").start(&system()).unwrap_err();
    assert!(error.to_string().contains("`path_prefix`"), "{error}");
}

#[test]
#[ignore = "needs nginx and curl"]
fn nginx_passes_page_controls_and_stream_in_each_form_of_location() {
    let client = Client::new(quick().controls(true).path_prefix("/kept"));
    let inspector = client.inspector.address();
    let nginx = Nginx::start(&format!(
        "location /slash/ {{ proxy_pass http://{inspector}/; }}
         location /bare {{ proxy_pass http://{inspector}/; }}
         location /kept {{ proxy_pass http://{inspector}; }}"
    ));
    let browser = "Host: shop.test\r\nOrigin: http://shop.test\r\nX-Zctor-Inspector: 1";
    for prefix in ["/slash", "/bare", "/kept"] {
        // curl follows nginx's redirect, and is a second opinion on the gzip format.
        for (path, text) in [
            ("", "</html>"),
            ("/", "</html>"),
            ("/api/live", "\"frame\""),
        ] {
            let output = Command::new("curl")
                .args(["-fsSL", "--compressed", "--noproxy", "*"])
                .arg(format!("http://{}{prefix}{path}", nginx.address))
                .output()
                .expect("install curl");
            let has_text = String::from_utf8_lossy(&output.stdout).contains(text);
            assert!(output.status.success() && has_text, "{prefix}{path}");
        }

        let bank = clerk(&client.system, "bank");
        let resume = format!("POST {prefix}/api/actors/{}/resume", bank.id().get());
        let outcome = |headers| Response::read(send(nginx.address, &resume, headers)).outcome();
        assert_eq!(outcome(browser), "200");
        assert_eq!(
            outcome("Host: shop.test\r\nOrigin: http://other.test"),
            "403 foreign_origin"
        );

        let stream = send(
            nginx.address,
            &format!("GET {prefix}/api/events?since=0"),
            browser,
        );
        bank.panic(prefix).unwrap();
        next_line(stream, prefix);
    }
}

/// One process on a free port of the loopback interface, killed when dropped.
struct Nginx {
    process: process::Child,
    folder: PathBuf,
    address: SocketAddr,
}

impl Nginx {
    fn start(locations: &str) -> Nginx {
        let folder =
            Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("nginx-{}", process::id()));
        fs::create_dir_all(&folder).unwrap();
        let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        let folders = folders
            .map(|name| format!("{name}_temp_path {name};"))
            .concat();
        // nginx cannot choose a port, and another test may take this one before nginx binds it.
        for _ in 0..5 {
            let address = TcpListener::bind(ANY_PORT).unwrap().local_addr().unwrap();
            let config = format!(
                "daemon off; master_process off; pid pid; error_log stderr; events {{}}
                 http {{ access_log off; {folders} server {{ listen {address}; {locations} }} }}"
            );
            fs::write(folder.join("nginx.conf"), config).unwrap();
            // Debian installs it in a folder that only root has in its path.
            let spawned = ["nginx", "/usr/sbin/nginx"]
                .into_iter()
                .find_map(|program| {
                    let mut command = Command::new(program);
                    command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]);
                    command.arg(&folder).spawn().ok()
                });
            let mut process = spawned.expect("install nginx");
            // It writes its id after it has bound the port.
            let listens = eventually(|| match process.try_wait().unwrap() {
                Some(_) => Some(false),
                None => folder.join("pid").exists().then_some(true),
            });
            if listens {
                return Nginx {
                    process,
                    folder,
                    address,
                };
            }
        }
        panic!("nginx did not start");
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        let _ = fs::remove_dir_all(&self.folder);
    }
}
