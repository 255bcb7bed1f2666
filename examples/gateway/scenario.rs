//! The phases of the run, while the clients send requests.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use tokio::time::timeout;
use zctor::CircuitState;
use zctor::prelude::*;

use crate::circuit::Circuit;
use crate::load::Load;
use crate::report::Phase;
use crate::site::Site;

/// The longest time for the circuit to open or to close.
const CIRCUIT_LIMIT: Duration = Duration::from_secs(20);

pub(crate) struct Scenario {
    pub(crate) load: Load,
    site: Site,
    pub(crate) circuit: Circuit,
    /// The phases so far, with their start.
    pub(crate) phases: Vec<(Phase, Instant)>,
}

impl Scenario {
    pub(crate) fn start(
        gateway: SocketAddr,
        clients: u64,
        site: Site,
        circuit: Circuit,
    ) -> Scenario {
        // The first phase begins before the clients, so that each request belongs to a phase.
        let phases = vec![(Phase::Healthy, Instant::now())];
        println!("{:?}", Phase::Healthy);
        Scenario {
            load: Load::start(gateway, clients),
            site,
            circuit,
            phases,
        }
    }

    pub(crate) async fn play(&mut self, part: Duration) -> zctor::Result<()> {
        self.load.run_for(part).await;

        self.begin(Phase::Rush);
        self.load.hurry(true);
        self.load.run_for(part / 2).await;
        self.load.hurry(false);

        self.begin(Phase::Killed);
        self.site.kill().await;
        self.reaches(CircuitState::Open).await?;
        self.load.run_for(part).await;

        self.begin(Phase::Restarted);
        self.site.restart().await?;
        self.reaches(CircuitState::Closed).await?;

        self.begin(Phase::Recovered);
        self.load.run_for(part).await;
        Ok(())
    }

    async fn reaches(&mut self, state: CircuitState) -> zctor::Result<()> {
        let reached = timeout(CIRCUIT_LIMIT, self.circuit.reaches(state)).await;
        reached
            .map_err(|_| Failure::msg(format!("the circuit was not {state} in {CIRCUIT_LIMIT:?}")))
    }

    fn begin(&mut self, phase: Phase) {
        println!("{phase:?}");
        self.phases.push((phase, Instant::now()));
    }
}
