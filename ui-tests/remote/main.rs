//! Messages of the compiler for remote actors.
//!
//! `ZCTOR_LONG_TESTS=1 cargo test -p ui-tests-remote` checks them, and `TRYBUILD=overwrite` writes the
//! `.stderr` files again. They are no part of a short run, since trybuild builds rustls once more.

#[test]
fn mistakes_in_remote_actors_get_the_expected_messages() {
    let is_set = |name| std::env::var_os(name).is_some();
    if is_set("ZCTOR_LONG_TESTS") || is_set("TRYBUILD") {
        trybuild::TestCases::new().compile_fail("fail/*.rs");
    }
}
