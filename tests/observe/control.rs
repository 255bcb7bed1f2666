//! Stops, kills and restarts by id.

use std::time::Duration;

use zctor::ActorId;
use zctor::observe::{ActorState, RestartError};
use zctor::prelude::*;
use zctor::stopping::ExitKind;

use crate::crew::Hand;
use crate::house::{BACKOFF, House, Plan, hand, house, look, quiet};
use crate::support::{rounds, within};

#[supervisor(max_restarts = 0)]
enum Street {
    #[child]
    Home(House),
}

impl StreetChildren for Plan {
    fn home(&mut self, _: &StreetHandle) -> Child<House> {
        House::child(self.clone())
    }
}

#[test]
fn stop_handles_the_mail_and_kill_drops_it() {
    within(30, || {
        let sim = quiet(1);
        let [stopped, killed] = [(); 2].map(|()| Hand::spawn(sim.system(), hand()));
        stopped.note("mail".into()).unwrap();
        killed.note("mail".into()).unwrap();
        assert!(sim.system().stop_actor(stopped.id()));
        assert!(
            sim.system()
                .kill_actor(ActorId::from_number(killed.id().get()))
        );
        assert_eq!(stopped.stopped().wait().unwrap().kind(), ExitKind::Normal);
        assert_eq!(killed.stopped().wait().unwrap().kind(), ExitKind::Killed);
        assert_eq!(
            (stopped.stats().handled(), killed.stats().dropped()),
            (1, 1)
        );
    });
}

#[test]
fn restart_spares_the_limit_the_backoff_and_the_siblings() {
    within(30, || {
        let (sim, house, plan) = house(1);
        let hall = house.hall();
        for restarts in 1..=10 {
            // Both are for the same incarnation.
            sim.system().restart_actor(hall.id()).unwrap();
            sim.system().restart_actor(hall.id()).unwrap();
            let seen = look(&sim, hall.id());
            assert_eq!((seen.restarts, seen.restarts_left), (restarts, Some(3)));
            assert_eq!(plan.log.take(), ["stop hall", "drop hall", "start hall"]);
        }
        assert_eq!(hall.incarnation().wait().unwrap(), 11);
    });
}

#[test]
fn restart_kills_a_hanging_child_and_keeps_its_mail() {
    within(30, || {
        let (sim, house, plan) = house(1);
        let hall = house.hall();
        hall.hang().unwrap();
        hall.note("mail".into()).unwrap();
        sim.run_until_idle();
        sim.system().restart_actor(hall.id()).unwrap();
        assert_eq!(look(&sim, hall.id()).state, ActorState::Restarting);
        assert_eq!(
            sim.system().restart_actor(hall.id()),
            Err(RestartError::Restarting)
        );
        sim.advance(Duration::from_secs(6));
        assert_eq!(plan.log.take(), ["drop hall", "start hall", "mail"]);
        assert_eq!(look(&sim, hall.id()).restarts_left, Some(3));
    });
}

#[test]
fn failed_start_after_a_restart_is_retried_and_counted() {
    within(30, || {
        let (sim, house, plan) = house(1);
        *plan.failures.lock().unwrap() = 1;
        sim.system().restart_actor(house.hall().id()).unwrap();
        sim.advance(BACKOFF);
        let hall = look(&sim, house.hall().id());
        assert_eq!(
            (hall.state, hall.restarts_left),
            (ActorState::Running, Some(2))
        );
    });
}

#[test]
fn restart_beside_a_crash_loses_no_mail() {
    within(30, || {
        for seed in 0..rounds(1_000) {
            let (sim, house, plan) = house(seed);
            let hall = house.hall();
            let victim = [house.hall(), house.attic()];
            victim[seed as usize % 2].fail().unwrap();
            hall.note("mail".into()).unwrap();
            sim.system().restart_actor(hall.id()).unwrap();
            sim.advance(BACKOFF);
            let log = plan.log.take();
            assert_eq!(log.iter().filter(|line| *line == "mail").count(), 1);
            let hall = look(&sim, hall.id());
            assert_eq!(hall.state, ActorState::Running);
            // A crash of the child itself may be part of its stop; that of its sibling counts.
            if seed % 2 == 1 {
                assert!(log.contains(&"start attic".to_owned()), "seed {seed}");
                assert_eq!(hall.restarts_left, Some(2));
            }
        }
    });
}

#[test]
fn supervisors_and_workers_of_pools_are_restarted() {
    within(30, || {
        let sim = quiet(1);
        let street = Street::start(sim.system(), Plan::default()).wait().unwrap();
        let pool = Hand::pool(sim.system(), 1, |_| hand());
        let (hall, worker) = (street.home().hall(), pool.next());
        sim.run_until_idle();
        sim.system().restart_actor(street.home().id()).unwrap();
        sim.system().restart_actor(worker.id()).unwrap();
        sim.run_until_idle();
        assert_eq!(hall.incarnation().wait().unwrap(), 2);
        assert_eq!(worker.incarnation().wait().unwrap(), 2);
    });
}

#[test]
fn restart_of_an_unsuitable_actor_names_the_reason() {
    within(30, || {
        let (sim, house, _) = house(1);
        let guest = house.start_guest().wait().unwrap();
        let refusal = |id| sim.system().restart_actor(id).unwrap_err();
        for id in [0, 99, u64::MAX].map(ActorId::from_number) {
            assert_eq!(refusal(id), RestartError::NoSuchActor);
            assert!(!sim.system().stop_actor(id) && !sim.system().kill_actor(id));
        }
        assert_eq!(refusal(house.id()), RestartError::NotSupervised);
        assert_eq!(refusal(guest.id()), RestartError::Temporary);
        house.hall().hang().unwrap();
        house.stop();
        sim.run_until_idle();
        assert_eq!(refusal(house.hall().id()), RestartError::Stopping);
    });
}

#[test]
fn paused_child_is_shown_as_paused_and_can_be_restarted() {
    within(30, || {
        let (sim, house, plan) = house(1);
        let id = house.hall().id();
        assert!(sim.system().pause_actor(id));
        assert_eq!(look(&sim, id).state, ActorState::Paused);
        sim.system().restart_actor(id).unwrap();
        assert_eq!(look(&sim, id).restarts, 1);
        assert_eq!(plan.log.take(), ["stop hall", "drop hall", "start hall"]);
        sim.system().resume_actor(id);
        assert_eq!(look(&sim, id).state, ActorState::Running);
    });
}
