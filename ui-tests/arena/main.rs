//! Messages of the compiler about values in an arena, which it generates from our types.
//!
//! `TRYBUILD=overwrite cargo test -p ui-tests-arena -- --ignored` writes the `.stderr` files again.

#[test]
#[ignore = "needs the Rust of CI"]
fn mistakes_with_arenas_get_the_expected_messages() {
    trybuild::TestCases::new().compile_fail("fail/*.rs");
}
