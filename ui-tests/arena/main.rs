//! Messages of the compiler about values in an arena, as Rust 1.95 generates them from our types.
//!
//! `TRYBUILD=overwrite cargo test -p ui-tests-arena` writes the `.stderr` files again.

#[test]
fn mistakes_with_arenas_get_the_expected_messages() {
    trybuild::TestCases::new().compile_fail("fail/*.rs");
}
