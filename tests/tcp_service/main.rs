//! The example `tcp_service` as a process, with real sockets and a real signal.
//!
//! ```sh
//! cargo build --example tcp_service --features signals
//! cargo test --profile dev --test tcp_service -- --include-ignored
//! ```

// The tests read in /proc whether the process handles SIGTERM.
#[cfg(target_os = "linux")]
mod process;
#[path = "../support/mod.rs"]
mod support;

#[test]
fn page_has_the_program_of_the_example() {
    let example = include_str!("../../examples/tcp_service.rs").lines();
    let example = example.skip_while(|line| line.starts_with("//!") || line.is_empty());
    let page = include_str!("../../docs/actors/tcp-service.md").lines();
    let page = page.skip_while(|line| *line != "```rust,no_run").skip(1);
    assert!(
        page.take_while(|line| *line != "```").eq(example),
        "copy examples/tcp_service.rs into docs/actors/tcp-service.md"
    );
}
