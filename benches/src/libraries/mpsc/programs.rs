//! The programs of the Savina suite, with a task and a channel for each actor.

use tokio::runtime::Runtime;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

use crate::work::savina::{self, Call, Creature, Mall, Pairing, Slice, Teller, Visit};
use crate::work::{Program, Trial};

/// Spawns a task, which gets its own sender too.
fn spawn<M, F>(
    task: impl FnOnce(UnboundedSender<M>, UnboundedReceiver<M>) -> F,
) -> UnboundedSender<M>
where
    F: Future<Output = ()> + Send + 'static,
{
    let (sender, inbox) = unbounded_channel();
    tokio::spawn(task(sender.clone(), inbox));
    sender
}

fn tell<M>(task: &UnboundedSender<M>, message: M) {
    assert!(task.send(message).is_ok(), "it lives");
}

enum Fib {
    Request(u32),
    Response(u64),
}

fn compute(mut call: Call<UnboundedSender<Fib>>, n: u32) {
    let task = spawn(|me, mut inbox| async move {
        while let Some(message) = inbox.recv().await {
            let result = match message {
                Fib::Request(..=2) => Some(1),
                Fib::Request(n) => {
                    for n in [n - 1, n - 2] {
                        compute(Call::below(me.clone()), n);
                    }
                    None
                }
                Fib::Response(value) => call.add(value),
            };
            if let Some(result) = result {
                if let Some(parent) = call.finish(result) {
                    tell(parent, Fib::Response(result));
                }
                return;
            }
        }
    });
    tell(&task, Fib::Request(n));
}

type Broker = UnboundedSender<Visit<UnboundedSender<Chameneo>>>;

enum Chameneo {
    Meet(Visit<UnboundedSender<Chameneo>>),
    Change(u8),
    Fade,
}

fn broker(mut mall: Mall<UnboundedSender<Chameneo>>) -> Broker {
    spawn(|_, mut inbox| async move {
        while let Some(visit) = inbox.recv().await {
            match mall.pair(visit) {
                Pairing::Wait => {}
                Pairing::Meet(first, visit) => tell(&first, Chameneo::Meet(visit)),
                Pairing::Fade(creature) => tell(&creature, Chameneo::Fade),
            }
        }
    })
}

fn chameneo(mall: &Broker, mut creature: Creature<Broker>) -> UnboundedSender<Chameneo> {
    let colour = creature.colour;
    let task = spawn(|me, mut inbox| async move {
        while let Some(message) = inbox.recv().await {
            let colour = match message {
                Chameneo::Meet(Visit(other, theirs)) => {
                    let colour = creature.complement(theirs);
                    tell(&other, Chameneo::Change(colour));
                    colour
                }
                Chameneo::Change(colour) => colour,
                Chameneo::Fade => return creature.report(),
            };
            creature.met(colour);
            tell(&creature.mall, Visit(me.clone(), colour));
        }
    });
    tell(mall, Visit(task.clone(), colour));
    task
}

enum Account {
    /// The last field tells the teller of the booking.
    Transfer(UnboundedSender<Account>, i64, UnboundedSender<()>),
    Deposit(i64, oneshot::Sender<i64>),
}

fn deposit(account: &UnboundedSender<Account>, amount: i64) -> oneshot::Receiver<i64> {
    let (reply, balance) = oneshot::channel();
    tell(account, Account::Deposit(amount, reply));
    balance
}

fn account() -> UnboundedSender<Account> {
    spawn(|_, mut inbox| async move {
        let mut balance = 0;
        while let Some(message) = inbox.recv().await {
            match message {
                Account::Transfer(to, amount, teller) => {
                    balance -= amount;
                    deposit(&to, amount).await.expect("it answers");
                    tell(&teller, ());
                }
                Account::Deposit(amount, reply) => {
                    balance += amount;
                    assert!(reply.send(balance).is_ok());
                }
            }
        }
    })
}

fn teller(mut teller: Teller<UnboundedSender<Account>>) -> UnboundedSender<()> {
    spawn(|me, mut bookings| async move {
        for (from, to, amount) in teller.orders() {
            tell(from, Account::Transfer(to, amount, me.clone()));
        }
        drop(me);
        while bookings.recv().await.is_some() {
            teller.count();
        }
    })
}

fn integrator(slice: Slice) -> UnboundedSender<Slice> {
    let task = spawn(|_, mut inbox: UnboundedReceiver<Slice>| async move {
        while let Some(slice) = inbox.recv().await {
            slice.report();
        }
    });
    tell(&task, slice);
    task
}

pub fn measure(runtime: &Runtime, program: Program, trial: &Trial) -> Option<f64> {
    let _entered = runtime.enter();
    let balance = |account: &_| deposit(account, 0).blocking_recv().expect("it answers");
    Some(match program {
        Program::Fib => savina::fib(trial, compute),
        Program::Chameneos => savina::chameneos(trial, broker, chameneo),
        Program::Bank => savina::bank(trial, account, teller, balance),
        Program::Trapezoid => savina::trapezoid(trial, integrator),
        Program::Chain | Program::Tokens { .. } => return None,
    })
}
