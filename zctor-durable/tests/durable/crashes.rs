//! Stored messages whose handlers end the process, and processes that are killed from outside.

use std::time::Duration;

use zctor_durable::prelude::*;

use crate::health::sample;
use crate::notebook::Step::*;
use crate::notebook::{Notebook, lines, run, slow, tell, timer};
use crate::rig::{Rig, in_memory, in_memory_with, on_both, on_file};
use crate::{MINUTE, MS, SECOND};

impl Rig {
    /// Starts a process that `Crash` can end.
    async fn start_mortal(&self) -> (Store, Durable<Notebook>) {
        let node = self.node.clone();
        self.world
            .kill
            .get_or_init(|| Box::new(move |_| node.kill()));
        self.start_with(|builder| builder).await
    }

    async fn assert_all_tells_are_handled(&self) {
        self.sleep(30 * MINUTE).await;
        assert_eq!(self.database.waiting_tells(), 0);
        self.stop().await;
        let store = self.start_mortal().await.0;
        assert_eq!(store.dead_letters(None, 9).await.unwrap(), []);
    }

    /// Restarts the process whenever it ends, until one has lived for a minute. Returns the ends.
    async fn supervise(&self) -> u32 {
        self.supervise_for(MINUTE).await
    }

    async fn supervise_for(&self, life: Duration) -> u32 {
        let (mut ends, mut lived) = (0, Duration::ZERO);
        while lived < life {
            if !self.node.is_alive() {
                (ends, lived) = (ends + 1, Duration::ZERO);
                assert!(ends < 30, "the crash loop has no end");
                self.node.restart();
                self.start_mortal().await;
            }
            self.sleep(100 * MS).await;
            lived += 100 * MS;
        }
        self.stop().await;
        ends
    }
}

#[test]
fn fatal_tell_is_a_dead_letter_after_five_ends_and_its_neighbours_are_handled() {
    on_both(async |rig| {
        let notebooks = rig.start_mortal().await.1;
        let mut steps = Vec::from_iter((0..20).map(|line| tell("to", &[Write(line)])));
        steps.insert(7, tell("to", &[Crash]));
        steps.extend((0..40).map(|key| slow(key, 10 * SECOND, &[Write(key)])));
        drop((notebooks.get("a").run(steps).send().await, notebooks));
        assert_eq!(rig.supervise().await, 5);
        let (store, notebooks) = rig.start_mortal().await;
        let [letter] = &store.dead_letters(None, 9).await.unwrap()[..] else {
            panic!("not one dead letter");
        };
        assert_eq!((&*letter.key, letter.attempts), ("to", 4));
        assert!(letter.error.contains("the process has ended"), "{letter:?}");
        assert_eq!(lines(&notebooks, "to").await, Vec::from_iter(0..20));
        for key in 0..40 {
            assert_eq!(lines(&notebooks, &key.to_string()).await, [key]);
        }
    });
}

#[test]
fn each_of_several_fatal_messages_is_found() {
    on_both(async |rig| {
        let notebooks = rig.start_mortal().await.1;
        let steps = vec![
            timer("fatal", SECOND, &[Crash]),
            timer("healthy", SECOND + MS, &[Write(1)]),
            tell("b", &[Crash]),
            tell("c", &[Crash]),
        ];
        drop((notebooks.get("a").run(steps).send().await, notebooks));
        let ends = rig.supervise().await;
        assert!(ends <= 15, "{ends}");
        let (store, notebooks) = rig.start_mortal().await;
        let letters = store.dead_letters(None, 9).await.unwrap();
        assert_eq!(
            Vec::from_iter(letters.iter().map(|letter| &*letter.key)),
            ["a", "b", "c"]
        );
        assert_eq!(lines(&notebooks, "a").await, [1]);
    });
}

#[test]
fn fatal_periodic_timer_pauses_for_ever_longer_and_keeps_its_schedule() {
    on_both(async |rig| {
        let notebooks = rig.start_mortal().await.1;
        let set = rig.sim.elapsed();
        let every = Every("tick".to_owned(), 3 * SECOND, vec![NoteId, Crash]);
        drop((notebooks.get("a").run(vec![every]).send().await, notebooks));
        let mut ends = Vec::new();
        while rig.sim.elapsed() < 30 * MINUTE {
            rig.sleep(100 * MS).await;
            if !rig.node.is_alive() {
                ends.push(rig.sim.elapsed() - set);
                rig.node.restart();
                rig.start_mortal().await;
            }
        }
        assert_eq!(ends.len(), 5 + 3, "{ends:?}");
        for pair in ends[4..].windows(2) {
            assert!(pair[1] > 3 * pair[0], "{ends:?}");
            assert!(pair[1].as_millis() % 3_000 <= 200, "{ends:?}");
        }
        rig.stop().await;
        let store = rig.start_mortal().await.0;
        let letters = store.dead_letters(None, 9).await.unwrap();
        assert!(letters.iter().map(|it| it.attempts).eq([4, 1, 1, 1]));
    });
}

#[test]
fn periodic_timer_resumes_after_its_pause_if_its_handler_is_corrected() {
    on_both(async |rig| {
        let notebooks = rig.start_mortal().await.1;
        let every = Every("tick".to_owned(), SECOND, vec![CrashIfBroken, Write(1)]);
        rig.world.set_broken(true);
        drop((notebooks.get("a").run(vec![every]).send().await, notebooks));
        assert_eq!(rig.supervise_for(30 * SECOND).await, 5);
        rig.world.set_broken(false);
        let notebooks = rig.start().await;
        rig.sleep(40 * SECOND).await;
        let ticks = lines(&notebooks, "a").await.len();
        rig.sleep(10 * SECOND).await;
        assert!(ticks > 0 && lines(&notebooks, "a").await.len() == ticks + 10);
    });
}

#[test]
fn hundreds_of_slow_neighbours_delay_a_dead_letter_by_less_than_three_minutes() {
    in_memory_with(10, async |rig| {
        let notebooks = rig.start_mortal().await.1;
        let mut steps = Vec::from_iter((0..200).map(|key| slow(key, 2 * SECOND, &[Write(key)])));
        steps.insert(rig.sim.random() as usize % 200, tell("to", &[Crash]));
        drop((notebooks.get("a").run(steps).send().await, notebooks));
        let life = 2 * MINUTE;
        assert_eq!(rig.supervise_for(life).await, 5);
        assert!(rig.sim.elapsed() < 3 * MINUTE + life);
        assert_eq!(rig.database.waiting_tells(), 0);
        let store = rig.start_mortal().await.0;
        assert_eq!(store.dead_letters(None, 9).await.unwrap().len(), 1);
    });
}

#[test]
fn slow_messages_that_three_kills_interrupt_are_reported_and_handled_within_a_minute() {
    in_memory(async |rig| {
        let steps = Vec::from_iter((0..100).map(|key| slow(key, 3 * SECOND, &[Write(key)])));
        run(&rig.start().await, "a", &steps).await;
        for _ in 0..3 {
            rig.sleep(2 * SECOND).await;
            rig.node.kill();
            rig.node.restart();
            rig.start().await;
        }
        let problem = "the process has ended repeatedly during stored messages of Notebook";
        assert_eq!(rig.problems().await, [problem]);
        rig.sleep(40 * SECOND).await;
        assert_eq!(rig.database.waiting_tells(), 0);
        assert!(rig.problems().await.is_empty());
    });
}

#[test]
fn crowd_of_messages_that_a_hundred_kills_interrupt_has_no_dead_letter() {
    in_memory_with(8, async |rig| {
        let lives = [(100, 1_000), (1_000, 3_000), (100, 6_000), (1_000, 14_000)];
        let (least, spread) = lives[rig.sim.random() as usize % lives.len()];
        let time = [300 * MS, 3 * SECOND][rig.sim.random() as usize % 2];
        let mut notebooks = rig.start().await;
        for round in 0..100 {
            let steps = Vec::from_iter((0..10).map(|key| slow(10 * round + key, time, &[])));
            run(&notebooks, "a", &steps).await;
            rig.sleep(Duration::from_millis(least + rig.sim.random() % spread))
                .await;
            rig.node.kill();
            rig.node.restart();
            notebooks = rig.start().await;
        }
        rig.assert_all_tells_are_handled().await;
    });
}

#[test]
fn kills_at_a_fixed_interval_make_no_dead_letter_of_suspects_that_wait_for_one_another() {
    in_memory_with(3, async |rig| {
        let steps = Vec::from_iter((0..1_000).map(|key| slow(key, 10 * SECOND, &[])));
        run(&rig.start().await, "a", &steps).await;
        let interval = 30 * SECOND + rig.sim.random() as u32 % 30 * SECOND;
        for life in [SECOND; 2].into_iter().chain([interval; 20]) {
            rig.sleep(life).await;
            rig.node.kill();
            rig.node.restart();
            rig.start().await;
        }
        rig.assert_all_tells_are_handled().await;
    });
}

#[test]
fn message_that_a_hundred_kills_interrupt_is_no_dead_letter() {
    in_memory(async |rig| {
        // Lives of one length, or of random ones, and each too short for the handler.
        let lives = [
            (500, 1),
            (4_000, 1),
            (12_000, 1),
            (100, 3_000),
            (1_000, 14_000),
        ];
        let (least, spread) = lives[rig.sim.random() as usize % lives.len()];
        run(
            &rig.start().await,
            "a",
            &[slow("to", 15 * SECOND, &[Write(1)])],
        )
        .await;
        for _ in 0..100 {
            rig.sleep(Duration::from_millis(least + rig.sim.random() % spread))
                .await;
            rig.node.kill();
            rig.node.restart();
            rig.start().await;
        }
        assert_eq!(rig.supervise().await, 0);
        let (store, notebooks) = rig.start_mortal().await;
        assert_eq!(store.dead_letters(None, 9).await.unwrap(), []);
        assert_eq!(lines(&notebooks, "to").await, [1]);
    });
}

#[test]
fn message_whose_handler_never_begins_is_no_dead_letter_after_rare_kills() {
    on_file(async |rig| {
        run(&rig.start().await, "to", &[Write(0)]).await;
        let sql = rig.sql();
        sql.execute_batch("UPDATE zctor_states SET version = 2")
            .unwrap();
        run(&rig.restart().await, "a", &[tell("to", &[Write(1)])]).await;
        for _ in 0..8 {
            rig.sleep(6 * MINUTE).await;
            rig.node.kill();
            rig.node.restart();
            rig.start().await;
        }
        sql.execute_batch("UPDATE zctor_states SET version = 1")
            .unwrap();
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&rig.restart().await, "to").await, [0, 1]);
    });
}

#[test]
fn handler_that_ends_the_process_after_seconds_is_a_dead_letter_too() {
    in_memory(async |rig| {
        let notebooks = rig.start_mortal().await.1;
        run(&notebooks, "a", &[slow("to", MINUTE, &[NoteId])]).await;
        let mut ends = 0;
        while rig.database.waiting_tells() > 0 {
            rig.sleep(100 * MS).await;
            if !rig.world.take().is_empty() {
                rig.sleep(SECOND).await;
                rig.node.kill();
                rig.node.restart();
                rig.start().await;
                ends += 1;
            }
        }
        assert!(ends <= 7 && rig.sim.elapsed() < MINUTE, "{ends} ends");
        let store = rig.start_mortal().await.0;
        assert_eq!(store.dead_letters(None, 9).await.unwrap().len(), 1);
    });
}

#[test]
fn only_messages_from_before_an_unclean_end_cost_a_further_commit() {
    on_both(async |rig| {
        let commits = async || sample(&rig.report().await, "zctor_durable_commits_total");
        let pay = [Pay("bob".to_owned(), 1)];
        // The first start of an enum has a commit for its record.
        crate::rig::wallets(&rig.open().await).await;
        rig.stop().await;
        for (is_killed, expected) in [(false, 1.0), (true, 2.0)] {
            run(&rig.start().await, "a", &pay).await;
            if is_killed {
                rig.node.kill();
                rig.node.restart();
            } else {
                rig.stop().await;
            }
            let (store, notebooks) = rig.start_mortal().await;
            crate::rig::wallets(&store).await;
            assert_eq!(commits().await, expected);
            run(&notebooks, "a", &pay).await;
            assert_eq!(commits().await, expected + 2.0);
            rig.stop().await;
        }
    });
}
