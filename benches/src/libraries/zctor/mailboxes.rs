//! The workloads that run with the default mailbox and with the lock-free one.

/// Declares the actors with these options, and a function `measure` for them.
macro_rules! workloads {
    (($($unbounded:tt)*), ($($bounded:tt)*)) => {
        use std::sync::mpsc::{Receiver, Sender, channel};

        use zctor::prelude::*;

        use crate::work::{Trial, Work, figure, from_threads, uncounted};

        #[actor($($unbounded)*)]
        pub enum Counter {
            Add(u64),
            #[reply(u64)]
            Total,
        }

        pub struct Tally(pub u64);

        #[handlers]
        impl CounterActor for Tally {
            fn add(&mut self, value: u64) {
                self.0 += value;
            }
            fn total(&self) -> u64 {
                self.0
            }
        }

        #[actor($($bounded)*)]
        enum Narrow {
            Add(u64),
            #[reply(u64)]
            Total,
        }

        #[handlers]
        impl NarrowActor for Tally {
            fn add(&mut self, value: u64) {
                self.0 += value;
            }
            fn total(&self) -> u64 {
                self.0
            }
        }

        #[actor($($unbounded)*)]
        pub enum Node {
            Join(NodeHandle),
            Token(u64),
        }

        struct Link {
            next: Option<NodeHandle>,
            done: Sender<()>,
        }

        #[handlers]
        impl NodeActor for Link {
            fn join(&mut self, value: NodeHandle) {
                self.next = Some(value);
            }
            fn token(&mut self, value: u64) -> Result<(), Failure> {
                match (&self.next, value.checked_sub(1)) {
                    (Some(next), Some(left)) => next.token(left)?,
                    _ => self.done.send(())?,
                }
                Ok(())
            }
        }

        /// Runs the measurements that are made from inside an actor.
        #[actor($($unbounded)*)]
        enum Driver {
            #[reply(u64)]
            Ask(CounterHandle, u64),
            #[reply(())]
            Spawn(u64),
            #[reply(u64)]
            Fill(NarrowHandle, u64),
            #[reply(u64)]
            Visit { counter: CounterHandle, queued: bool },
        }

        struct Wheel;

        #[handlers]
        impl DriverActor for Wheel {
            async fn ask(&mut self, counter: CounterHandle, times: u64) -> Result<u64, Failure> {
                let mut sum = 0;
                for _ in 0..times {
                    sum += counter.total().await?;
                }
                Ok(sum)
            }
            async fn spawn(&mut self, times: u64, ctx: &mut Context<Driver>) -> Result<(), Failure> {
                let system = ctx.system();
                for _ in 0..times {
                    let counter = Counter::spawn(&system, Tally(0));
                    counter.add(1)?;
                    counter.stop();
                    counter.stopped().await;
                }
                Ok(())
            }
            async fn visit(&mut self, counter: CounterHandle, queued: bool) -> Result<u64, Failure> {
                if queued {
                    counter.add(1)?;
                }
                Ok(counter.total().await?)
            }
            async fn fill(&mut self, narrow: NarrowHandle, times: u64) -> Result<u64, Failure> {
                for _ in 0..times {
                    narrow.add(1).await?;
                }
                Ok(narrow.total().await?)
            }
        }

        /// Returns the actors of a ring, and the receiver of the end of a token.
        pub fn ring(system: &System, actors: u64) -> (Vec<NodeHandle>, Receiver<()>) {
            let (done, finished) = channel();
            let spawn = |_| {
                Node::spawn(
                    system,
                    Link {
                        next: None,
                        done: done.clone(),
                    },
                )
            };
            let nodes: Vec<_> = (0..actors).map(spawn).collect();
            for (place, node) in nodes.iter().enumerate() {
                let next = nodes[(place + 1) % nodes.len()].clone();
                node.join(next).expect("the node lives");
            }
            (nodes, finished)
        }

        pub fn measure(system: &System, trial: &Trial) -> Option<f64> {
            let counter = || Counter::spawn(system, Tally(0));
            let driver = Driver::spawn(system, Wheel);
            Some(match trial.work {
                Work::Tell { senders } => figure(trial, |times| {
                    let counter = counter();
                    from_threads(senders, times, || {
                        let counter = counter.clone();
                        move || counter.add(1).expect("the counter lives")
                    });
                    assert_eq!(counter.total().wait().expect("it answers"), times);
                }),
                Work::Ask => {
                    let counter = counter();
                    figure(trial, |times| {
                        let sum = driver.ask(counter.clone(), times).wait();
                        assert_eq!(sum.expect("it answers"), 0);
                    })
                }
                Work::Ring { actors } => {
                    let (nodes, finished) = ring(system, actors);
                    let figure = figure(trial, |times| {
                        nodes[0].token(times).expect("the node lives");
                        finished.recv().expect("the token arrives");
                    });
                    // The nodes keep each other alive.
                    nodes.iter().for_each(|node| node.stop());
                    figure
                }
                Work::Spawn => figure(trial, |times| {
                    driver.spawn(times).wait().expect("they are spawned");
                }),
                Work::Bounded => figure(trial, |times| {
                    let narrow = Narrow::spawn(system, Tally(0));
                    let total = driver.fill(narrow, times).wait();
                    assert_eq!(total.expect("it answers"), times);
                }),
                Work::Idle { queued } => figure(trial, |times| {
                    let mut idle = uncounted(times);
                    idle.extend((0..times).map(|_| counter()));
                    for counter in &idle {
                        if !queued {
                            counter.add(1).expect("the counter lives");
                            // Otherwise the ask may queue behind the tell, which is the other row.
                            while counter.queued() > 0 {
                                std::thread::yield_now();
                            }
                        }
                        // The ask is sent by another actor: from a plain thread, it would also monitor the
                        // actor's end, and allocate memory for this.
                        let total = driver.visit(CounterHandle::clone(counter), queued).wait();
                        assert_eq!(total.expect("it answers"), 1);
                    }
                    idle
                }),
                _ => return None,
            })
        }
    };
}

pub mod default {
    workloads!((), (mailbox = 64));
}

pub mod lock_free {
    workloads!((mailbox = lock_free), (mailbox = lock_free(64)));
}
