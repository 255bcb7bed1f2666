//! The inspector in an axum router, behind a cookie.

use std::net::{SocketAddr, TcpListener};
use std::thread;

use axum::Router;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn};
use tokio::sync::oneshot;
use tower_service::Service;
use zctor::System;
use zctor_inspector::{Builder, Inspector, ServeError, Severity};

use crate::clerks::clerk;
use crate::client::{ANY_PORT, Response, eventually, quick, system};
use crate::proxied::{next_line, send};

const ADMIN: &str = "Host: shop.test\r\nCookie: admin";

struct Shop {
    system: System,
    address: SocketAddr,
    /// The server runs until this is dropped.
    _running: oneshot::Sender<()>,
}

fn runtime() -> tokio::runtime::Runtime {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_all().build().unwrap()
}

fn shop(settings: Builder) -> (Shop, Inspector) {
    let system = system();
    let inspector = settings.start(&system).unwrap();
    let require_admin = from_fn(|request: Request, next: Next| async {
        if request.headers().contains_key("cookie") {
            Ok(next.run(request).await)
        } else {
            Err(StatusCode::UNAUTHORIZED)
        }
    });
    let app = Router::new()
        .nest_service("/admin/inspector", inspector.service())
        .route_layer(require_admin)
        .route_service("/healthz", inspector.service())
        .route_service("/readyz", inspector.service());
    let listener = TcpListener::bind(ANY_PORT).unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = listener.local_addr().unwrap();
    let (running, dropped) = oneshot::channel();
    thread::spawn(move || {
        runtime().block_on(async {
            let listener = tokio::net::TcpListener::from_std(listener).unwrap();
            tokio::spawn(axum::serve(listener, app).into_future());
            let _ = dropped.await;
        });
    });
    let shop = Shop {
        system,
        address,
        _running: running,
    };
    (shop, inspector)
}

impl Shop {
    fn admin(&self, method: &str, path: &str, header: &str) -> Response {
        let line = format!("{method} /admin/inspector{path}");
        Response::read(send(self.address, &line, &format!("{ADMIN}\r\n{header}")))
    }

    fn get(&self, path: &str) -> Response {
        self.admin("GET", path, "Accept: */*")
    }

    fn anonymous(&self, path: &str) -> u16 {
        Response::read(send(self.address, &format!("GET {path}"), "Host: pod")).status
    }
}

#[test]
fn admin_gets_page_data_and_stream_and_a_stranger_only_the_probes() {
    let (shop, _inspector) = shop(quick());
    for path in ["", "/", "/api/save"] {
        assert!(shop.get(path).body.contains("<script"), "{path}");
    }
    assert_eq!(shop.get("/api/live").json()["info"]["system"], "test");
    assert_eq!(shop.get("/api/health").json()["severity"], "ok");
    assert!(shop.get("/metrics").body.contains("zctor_health_live 1"));
    let paths = [
        "/healthz",
        "/readyz",
        "/healthz/api/live",
        "/admin/inspector/api/live",
    ];
    assert_eq!(paths.map(|path| shop.anonymous(path)), [200, 200, 404, 401]);

    let stream = send(
        shop.address,
        "GET /admin/inspector/api/events?since=0",
        ADMIN,
    );
    clerk(&shop.system, "bank").panic("expected").unwrap();
    next_line(stream, "expected");
}

#[test]
fn cookie_does_not_let_another_site_kill() {
    let (shop, _inspector) = shop(quick().controls(true));
    let bank = clerk(&shop.system, "bank");
    let kill = format!("/api/actors/{}/kill", bank.id().get());
    for (header, outcome) in [
        ("Origin: https://other.test", "403 foreign_origin"),
        ("Sec-Fetch-Site: same-site", "403 foreign_origin"),
        ("Content-Length: 5", "413 body"),
    ] {
        assert_eq!(shop.admin("POST", &kill, header).outcome(), outcome);
    }
    assert_eq!(bank.count().wait().unwrap(), 1);
    let own = shop.admin("POST", &kill, "Origin: https://shop.test");
    assert_eq!(own.outcome(), "200");
    assert!(!bank.stopped().wait().unwrap().is_orderly());
}

#[test]
fn token_is_required_when_mounted_too() {
    let (shop, _inspector) = shop(quick().token("0123456789abcdef"));
    assert_eq!(shop.get("/api/live").outcome(), "401 token");
    let token = "Authorization: Bearer 0123456789abcdef";
    assert_eq!(shop.admin("GET", "/api/live", token).status, 200);
}

#[test]
fn stopped_inspector_ends_streams_and_is_critical_but_fails_no_probe() {
    let (shop, inspector) = shop(quick());
    let service = inspector.service();
    let stream = send(shop.address, "GET /admin/inspector/api/events", ADMIN);
    stream.peek(&mut [0]).unwrap();
    inspector.stop();
    assert_eq!(Response::read(stream).status, 200);
    assert_eq!(shop.get("/api/live").outcome(), "410 stopped");
    let health = shop.get("/api/health");
    assert_eq!(health.status, 503);
    assert_eq!(health.json()["text"], "the inspector has stopped");
    assert_eq!(
        ["/healthz", "/readyz"].map(|path| shop.anonymous(path)),
        [200; 2]
    );
    assert_eq!(service.health().severity, Severity::Critical);

    shop.system.shutdown().wait().unwrap();
    eventually(|| (shop.get("/api/live").outcome() == "410 ended").then_some(()));
}

#[test]
fn unsent_answers_are_bounded_and_do_not_fail_the_probes() {
    let (system, runtime) = (system(), runtime());
    let mut service = quick().start(&system).unwrap().service();
    let mut get = |path| {
        let request = Request::get(path).body(String::new()).unwrap();
        runtime.block_on(service.call(request)).unwrap()
    };
    let mut unsent: Vec<_> = (0..64).map(|_| get("/api/summary")).collect();
    assert!(unsent.iter().all(|answer| answer.status() == 200));
    assert_eq!(get("/api/summary").status(), 503);
    assert_eq!(get("/readyz").status(), 200);
    unsent.pop();
    assert_eq!(get("/api/summary").status(), 200);
}

#[test]
fn inspector_without_port_has_no_url_and_excludes_a_second() {
    let system = system();
    let inspector = quick().start(&system).unwrap();
    assert_eq!((inspector.address().port(), &*inspector.url()), (0, ""));
    let error = quick().serve(&system, ANY_PORT).unwrap_err();
    assert!(matches!(error, ServeError::AlreadyInspected(_)));
    assert!(error.to_string().contains("without a port"), "{error}");
}
