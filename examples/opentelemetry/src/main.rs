//! A request through five actors and a durable workflow, exported over OTLP/HTTP to a mock collector on
//! loopback. The program prints the spans that the collector has received.
//!
//! `cargo run --manifest-path examples/opentelemetry/Cargo.toml`

mod collector;
mod http;
mod propagator;
mod refund;
mod shop;

use opentelemetry::trace::TracerProvider;
use opentelemetry_otlp::{SpanExporter, WithExportConfig, WithHttpConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::SdkTracerProvider;
use tracing_subscriber::layer::SubscriberExt;
use zctor::System;

use crate::collector::Collector;

fn main() -> zctor::Result<()> {
    let collector = Collector::start()?;

    // For a real collector, give its address, and replace `with_http_client` by the default
    // features of `opentelemetry-otlp`.
    let exporter = SpanExporter::builder()
        .with_http()
        .with_http_client(http::Client)
        .with_endpoint(collector.endpoint())
        .build()?;
    // A batch exporter has a thread of its own, so that no worker waits for the network.
    let provider = SdkTracerProvider::builder()
        .with_batch_exporter(exporter)
        .with_resource(Resource::builder().with_service_name("shop").build())
        .build();
    let layer = tracing_opentelemetry::layer().with_tracer(provider.tracer("shop"));
    tracing::subscriber::set_global_default(tracing_subscriber::registry().with(layer))?;

    let system = System::new()?;
    let checkout = shop::open(&system);
    let balance = tracing::info_span!("POST /orders").in_scope(|| checkout.order(3).wait())?;
    println!("the order is paid, and the balance is {balance} cents\n");

    // First the system, so that all spans are closed before the last export.
    system.shutdown().wait()?;
    refund::run()?;
    provider.shutdown()?;
    collector.print();
    Ok(())
}
