//! A mock of an OpenTelemetry collector, which decodes OTLP and prints the traces as trees.

use std::io;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::Duration;

use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use opentelemetry_proto::tonic::trace::v1::Span;
use prost::Message;

use crate::http;

pub struct Collector {
    address: SocketAddr,
    spans: Receiver<Span>,
}

impl Collector {
    /// Listens on a free port of loopback, until the program ends.
    pub fn start() -> io::Result<Collector> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let address = listener.local_addr()?;
        let (sender, spans) = mpsc::channel();
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                if let Err(error) = stream.and_then(|stream| receive(&stream, &sender)) {
                    eprintln!("collector: {error}");
                }
            }
        });
        Ok(Collector { address, spans })
    }

    pub fn endpoint(&self) -> String {
        format!("http://{}/v1/traces", self.address)
    }

    /// Prints the traces that have arrived.
    pub fn print(&self) {
        let mut spans: Vec<Span> = self.spans.try_iter().collect();
        spans.sort_by_key(|span| span.start_time_unix_nano);
        let mut sizes = Vec::new();
        for root in spans.iter().filter(|span| span.parent_span_id.is_empty()) {
            let id: String = root.trace_id.iter().map(|it| format!("{it:02x}")).collect();
            println!("trace {id}");
            sizes.push(print_tree(root, &spans, 1).to_string());
        }
        let links: usize = spans.iter().map(|span| span.links.len()).sum();
        println!(
            "\nreceived: traces of {} spans, links: {links}",
            sizes.join(" and ")
        );
    }
}

fn receive(stream: &TcpStream, spans: &Sender<Span>) -> io::Result<()> {
    let (first, body) = http::read(stream)?;
    let request = match ExportTraceServiceRequest::decode(&*body) {
        Ok(request) if first.starts_with("POST /v1/traces ") => request,
        _ => return http::write(stream, "HTTP/1.1 400 Bad Request", &[]),
    };
    let scopes = request
        .resource_spans
        .into_iter()
        .flat_map(|it| it.scope_spans);
    for span in scopes.flat_map(|scope| scope.spans) {
        spans.send(span).map_err(io::Error::other)?;
    }
    http::write(stream, "HTTP/1.1 200 OK", &[])
}

/// Prints a span and its descendants, and returns their number.
fn print_tree(span: &Span, all: &[Span], depth: usize) -> usize {
    let name = format!("{}{}", "  ".repeat(depth), span.name.escape_debug());
    let nanos = span
        .end_time_unix_nano
        .saturating_sub(span.start_time_unix_nano);
    print!("{name:28}{:>9.1?}", Duration::from_nanos(nanos));
    for link in &span.links {
        if let Some(linked) = all.iter().find(|it| it.span_id == link.span_id) {
            print!("  linked to {}", linked.name.escape_debug());
        }
    }
    println!();
    let is_child = |it: &&Span| it.trace_id == span.trace_id && it.parent_span_id == span.span_id;
    let children = all.iter().filter(is_child);
    1 + children
        .map(|child| print_tree(child, all, depth + 1))
        .sum::<usize>()
}
