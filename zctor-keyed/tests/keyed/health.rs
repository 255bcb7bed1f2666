//! The row, the series and the checks of a kind.

use zctor::prelude::*;
use zctor_health::collect;

use crate::max_active::at_most;
use crate::room::{IDLE, rooms, simulate};
use crate::{MS, SECOND};

fn problems(system: &System) -> Vec<String> {
    let problems = collect(system).problems.into_iter();
    problems.map(|(_, problem)| problem.text).collect()
}

#[test]
fn kind_has_one_row_and_series_without_keys() {
    simulate(|system| async move {
        let (rooms, _) = at_most(2, &system);
        let series = collect(&system).samples.len();
        for key in ["a", "b", "c"] {
            rooms.get(key).name().await.unwrap();
        }
        system.sleep(IDLE + MS).await;
        rooms.get("d").name().await.unwrap();
        let report = collect(&system);
        assert_eq!(report.rows.len(), 1);
        assert_eq!(report.rows[0].cells[..5], ["Room", "1 of 2", "4", "2", "1"]);
        assert_eq!(report.samples.len(), series);
        let mut labels = report.samples.iter().flat_map(|sample| &sample.labels);
        assert!(labels.all(|(name, _)| ["protocol", "reason"].contains(name)));
        assert!(report.problems.is_empty());
    });
}

#[test]
fn busiest_key_is_named_first() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let _ = collect(&system);
        for _ in 0..30 {
            for _ in 0..50 {
                rooms.get("hot").name().await.unwrap();
            }
            rooms.get("cold").name().await.unwrap();
            system.sleep(SECOND).await;
            let _ = collect(&system);
        }
        let busiest = &collect(&system).rows[0].cells[5];
        assert!(busiest.starts_with(r#""hot""#), "{busiest}");
    });
}

#[test]
fn waiting_key_and_failed_start_are_reported_for_a_while() {
    simulate(|system| async move {
        let (rooms, _) = at_most(1, &system);
        let _waiting = rooms.get("a").wait().send();
        system.sleep(MS).await;
        let ask = rooms.get("b").name().send();
        system.sleep(SECOND).await;
        assert!(problems(&system).is_empty());
        system.sleep(2 * SECOND).await;
        let expected = "Room has more busy keys than `max_active`";
        assert_eq!(problems(&system), [expected]);
        ask.await.unwrap_err();
        system.sleep(MS).await;
        assert_eq!(problems(&system), ["keys of Room fail to start"]);
        system.sleep(10 * SECOND).await;
        assert!(problems(&system).is_empty());
    });
}
