//! One suite that each backend must pass, one for those that many nodes share, and the tests that
//! only concern PostgreSQL.

/// Makes two tests of each case: one in this process, and one that needs a server.
macro_rules! suite {
    ($here:ident, $on_server:ident: $($case:ident,)*) => {$(
        mod $case {
            #[test]
            fn $here() {
                crate::backend::tests::rig::$here(super::$case);
            }

            #[cfg(all(unix, feature = "postgres"))]
            #[test]
            #[ignore = "needs PostgreSQL"]
            fn $on_server() {
                crate::backend::tests::postgres::rig::$on_server(super::$case);
            }
        }
    )*};
}

mod delivery;
mod jobs;
mod lookups;
mod marks;
#[cfg(unix)]
mod migrations;
mod orders;
#[cfg(all(unix, feature = "postgres"))]
mod postgres;
mod records;
mod remedies;
mod renames;
mod rig;
mod shared;
pub(super) mod tables;
