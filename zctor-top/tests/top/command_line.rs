//! The program itself: `--once`, tokens and errors.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::process::Command;
use std::thread;

use zctor::Metrics;
use zctor_inspector::Inspector;
use zctor_top::{Client, Error};

use crate::support::{PRINTED, Program, UNPRINTABLE, assert_has};

/// Returns stdout after a success, and stderr after a failure.
fn run(arguments: &[&str], token: &str) -> Result<String, String> {
    let output = Command::new(env!("CARGO_BIN_EXE_zctor-top"))
        .args(arguments)
        .env("ZCTOR_TOKEN", token)
        .output()
        .unwrap();
    match output.status.code() {
        Some(0) => Ok(String::from_utf8(output.stdout).unwrap()),
        Some(1) => Err(String::from_utf8(output.stderr).unwrap()),
        _ => panic!("{output:?}"),
    }
}

#[test]
fn once_prints_plain_text() {
    let program = Program::start();
    let address = program.address();
    let text = run(&[&address, "--once"], "").unwrap();
    assert_has(
        &text,
        &[
            "market  ",
            "3 actors",
            "▾ Shop",
            "    till",
            "Most mail",
            "Events",
        ],
    );
    assert!(!text.contains('\x1b'));
    let found = run(&[&address, "--once", "--search", "till"], "").unwrap();
    assert!(found.contains("till") && !found.contains("bank"), "{found}");
    let id = program.shop.bank().id().get().to_string();
    assert_has(
        &run(&[&address, "--once", "--actor", &id], "").unwrap(),
        &["bank  Bank#", "State"],
    );
    assert_has(
        &run(&[&address, "--once", "--actor", "999"], "").unwrap_err(),
        &["actor"],
    );
    assert_has(&run(&[&address], "").unwrap_err(), &["use --once"]);
}

#[test]
fn token_comes_from_variable_option_or_url() {
    let token = "a-token-for-this-test";
    let program = Program::with(Metrics::Off, Inspector::builder().token(token));
    let address = program.address();
    run(&[&address, "--once"], token).unwrap();
    run(&[&address, "--once", "--token", token], "other").unwrap();
    run(&[&format!("http://{address}/#token={token}"), "--once"], "").unwrap();
    for (token, error) in [
        ("", "needs a token"),
        ("other", "token is wrong"),
        ("a\nb", "ASCII"),
    ] {
        assert_has(&run(&[&address, "--once"], token).unwrap_err(), &[error]);
    }
}

#[test]
fn malformed_address_is_refused_without_connecting() {
    for address in [
        "",
        "7070",
        ":7070",
        "localhost:99999",
        "http://localhost:x",
        "https://localhost:1",
        "a b:1",
    ] {
        assert!(
            matches!(Client::new(address, None), Err(Error::Address(_))),
            "{address}"
        );
    }
    for address in ["[::1]:7070", "localhost:7070/", "http://localhost/prefix/"] {
        assert!(Client::new(address, None).is_ok(), "{address}");
    }
}

#[test]
fn other_server_gives_clear_error() {
    let http = |status, body: &str| {
        format!(
            "HTTP/1.1 {status}\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        )
    };
    let refusal = serde_json::json!({"error": "internal", "text": UNPRINTABLE}).to_string();
    for (answer, error) in [
        (http("200 OK", "<html>"), "is no inspector"),
        (http("200 OK", "{}"), "is no inspector"),
        (http("404 Not Found", ""), "404 Not Found"),
        (http("500 Oops", &refusal), PRINTED),
        ("220 mail ready\r\n\r\n".to_owned(), "is no inspector"),
        (String::new(), "no answer from"),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let server = thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            BufReader::new(&stream)
                .lines()
                .map(Result::unwrap)
                .find(String::is_empty);
            stream.write_all(answer.as_bytes()).unwrap();
        });
        assert_has(&run(&[&address, "--once"], "").unwrap_err(), &[error]);
        server.join().unwrap();
    }
}
