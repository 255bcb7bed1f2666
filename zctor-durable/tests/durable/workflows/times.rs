//! `ctx.timer(name).at(time, …)`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::planner::{Plan, planners};
use crate::nodes::fleet::on_fleet;
use crate::rig::{in_memory, on_both};
use crate::{HOUR, MINUTE, MS, SECOND};

/// Returns a time in whole milliseconds, like a stored one.
fn whole(time: SystemTime) -> SystemTime {
    let millis = time.duration_since(UNIX_EPOCH).unwrap().as_millis();
    UNIX_EPOCH + Duration::from_millis(millis as u64)
}

#[test]
fn timer_fires_at_its_time_after_a_restart() {
    on_both(async |rig| {
        let time = whole(rig.node.time()) + HOUR;
        rig.office().await.plan(&[Plan::At(time)]).await;
        rig.stop().await;
        let office = rig.office().await;
        rig.sleep(HOUR - SECOND).await;
        assert_eq!(office.outcomes().await, [""; 0]);
        rig.sleep(SECOND + 2 * MS).await;
        assert_eq!(office.outcomes().await.len(), 1);
    });
}

#[test]
fn time_in_the_past_fires_immediately_and_a_distant_one_never() {
    in_memory(async |rig| {
        let office = rig.office().await;
        // The clock of Windows ends in the year 30828.
        let seconds = if cfg!(windows) { 1 << 39 } else { 1 << 62 };
        let distant = UNIX_EPOCH + Duration::from_secs(seconds);
        for (time, rung) in [(UNIX_EPOCH, 1), (rig.node.time() - HOUR, 2), (distant, 2)] {
            office.plan(&[Plan::At(time)]).await;
            rig.sleep(10 * MS).await;
            assert_eq!(office.outcomes().await.len(), rung);
        }
        assert_eq!(rig.problems().await, [""; 0]);
    });
}

#[test]
fn handler_on_a_node_with_a_slow_clock_sees_no_time_before_its_timer() {
    on_fleet(async |fleet| {
        let store = fleet.join("a").await;
        let planners = planners(&store, &Default::default(), false).await.unwrap();
        let (node, planner) = (fleet.sim.node("a"), planners.get("p"));
        let time = whole(node.time()) + 5 * SECOND;
        node.set_time(node.time() - MINUTE);
        planner.r#do(vec![Plan::At(time)]).await.unwrap();
        fleet.sleep(6 * SECOND).await;
        assert_eq!(planner.outcomes().await.unwrap(), [format!("{time:?}")]);
    });
}
