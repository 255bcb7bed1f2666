//! Faults that follow one another on one store, so that each meets what the earlier ones have left.

use super::stage::Stage;
use super::{database, nodes, restores};

#[test]
#[ignore = "needs PostgreSQL"]
fn faults_in_a_row_keep_balances() {
    Stage::run(|stage| {
        nodes::kill(stage);
        nodes::kill_in_commit(stage);
        nodes::freeze(stage);
        nodes::restart(stage);
        database::short_crash(stage);
        restores::restore_files(stage);
        restores::restore_dump(stage);
    });
}
