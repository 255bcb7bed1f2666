//! Messages of the compiler for remote, keyed and durable actors.
//!
//! `TRYBUILD=overwrite cargo test -p ui-tests-remote -- --ignored` writes the `.stderr` files again.

#[test]
#[ignore = "needs the Rust of CI, and builds SQLite, ring and openraft again"]
fn mistakes_in_remote_actors_get_the_expected_messages() {
    trybuild::TestCases::new().compile_fail("fail/*.rs");
}
