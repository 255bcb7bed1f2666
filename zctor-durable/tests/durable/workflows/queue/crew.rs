//! [`Crew`]: nodes that run the planners and the workshop.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use zctor_durable::StoreError;
use zctor_durable::prelude::*;

use crate::nodes::fleet::Fleet;
use crate::workflows::planner::{Plan, Planner, Settings, job, planners};
use crate::workflows::workshop::{End, Site, Workshop, WorkshopState};

pub const NAMES: [&str; 3] = ["a", "b", "c"];

pub struct Crew {
    pub fleet: Fleet,
    pub site: Arc<Site>,
    pub planners: BTreeMap<&'static str, Durable<Planner>>,
    settings: Settings,
}

impl Crew {
    pub fn empty(fleet: &Fleet, settings: Settings) -> Crew {
        let site = Arc::<Site>::default();
        site.database.set(fleet.database.clone()).unwrap();
        Crew {
            fleet: fleet.clone(),
            site,
            planners: BTreeMap::new(),
            settings,
        }
    }

    pub async fn of_three(fleet: &Fleet, settings: Settings) -> Crew {
        let mut crew = Crew::empty(fleet, settings);
        for name in NAMES {
            crew.start(name).await;
        }
        fleet.until_even("Workshop", &NAMES).await;
        crew
    }

    async fn try_start(&mut self, name: &'static str) -> Result<(), StoreError> {
        let fleet = &self.fleet;
        let store = fleet.database.join(&fleet.cluster(name).await).await?;
        let state = WorkshopState {
            site: Arc::clone(&self.site),
            node: fleet.sim.node(name),
        };
        let builder = (self.settings)(Workshop::worker_builder());
        builder.build(&store, state).await?;
        self.planners
            .insert(name, planners(&store, &Arc::default(), false).await?);
        Ok(())
    }

    /// A start can meet a fault of the database.
    pub async fn start(&mut self, name: &'static str) {
        while self.try_start(name).await.is_err() {
            self.fleet.sim.node(name).kill();
        }
    }

    pub async fn deploy(&mut self, name: &'static str) {
        // The database may be away.
        drop(self.fleet.system(name).shutdown().await);
        self.fleet.sim.node(name).kill();
        self.start(name).await;
    }

    pub async fn plan(&self, plans: Vec<Plan>) {
        self.planners["a"].get("p").r#do(plans).await.unwrap();
    }

    /// Waits until all jobs have ended, and asserts that they have left no claim.
    pub async fn finish(&self, limit: Duration) {
        let (fleet, database) = (&self.fleet, &self.fleet.database);
        fleet
            .until("all jobs end", limit, || database.waiting_tells() == 0)
            .await;
        fleet
            .until("no claim is left", limit, || {
                database.attempt_records() == 0
            })
            .await;
    }

    pub async fn assert_replies(&self, tags: Range<u32>) {
        let mut outcomes = self.planners["a"].get("p").outcomes().await.unwrap();
        outcomes.sort_by_key(|text| (text.len(), text.clone()));
        assert_eq!(
            outcomes,
            Vec::from_iter(tags.map(|tag| format!("{tag}: {tag}")))
        );
    }
}

pub fn jobs(tags: Range<u32>, time: Duration, end: End) -> Vec<Plan> {
    tags.map(|tag| job(tag, time, end)).collect()
}

pub fn detached(count: usize, time: Duration) -> Vec<Plan> {
    vec![Plan::Detach(0, time, End::Reply, None); count]
}

pub fn between(earlier: SystemTime, later: SystemTime) -> Duration {
    later.duration_since(earlier).unwrap()
}
