//! The report of a simulation that fails.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::{Explorer, SimSystem};
use zctor_cluster::Cluster;
use zctor_cluster::link::Simulated;
use zctor_raft::coordination::Coordinator;
use zctor_raft::{Config, Storage};

#[actor(replicated)]
enum Account {
    #[reply(u32)]
    Deposit { amount: u32 },
    #[query]
    #[reply(u32)]
    Balance,
}

#[derive(Serialize, Deserialize)]
struct AccountState(u32);

#[handlers]
impl AccountActor for AccountState {
    fn deposit(&mut self, amount: u32) -> u32 {
        self.0 += amount;
        self.0
    }

    fn balance(&self) -> u32 {
        self.0
    }
}

#[actor(remote)]
enum Teller {
    #[reply(u32)]
    PayIn {
        amount: u32,
    },
    Greet(u32),
}

struct TellerState(AccountHandle);

#[handlers]
impl TellerActor for TellerState {
    async fn pay_in(&mut self, amount: u32) -> zctor::Result<u32> {
        Ok(self.0.deposit(amount).await?)
    }

    fn greet(&mut self, _value: u32) {}
}

#[actor]
enum Customer {
    #[reply(u32)]
    Visit,
}

struct CustomerState(TellerHandle);

#[handlers]
impl CustomerActor for CustomerState {
    async fn visit(&mut self) -> zctor::Result<u32> {
        self.0.greet(2)?;
        Ok(self.0.pay_in(7).await?)
    }
}

async fn wrong_balance(system: SimSystem) -> zctor::Result<()> {
    let mut clusters = Vec::new();
    for name in ["a", "b", "c"] {
        let node = system.node(name);
        let config = zctor_cluster::Config::new(name, Simulated::new(&node)).seed("a");
        let cluster = Cluster::join(&node.system(), config).await?;
        let config = Config::new(["a", "b", "c"], Storage::memory());
        Account::replicate(&cluster, "main", config, AccountState(0)).await?;
        clusters.push(cluster);
    }
    let config = Config::new(["a"], Storage::memory());
    let _leases = Coordinator::replicate(&clusters[0], "leases", config).await?;
    let account = Account::connect(&clusters[0], "main");
    let teller = Teller::spawn(clusters[0].system(), TellerState(account.clone()));
    clusters[0].register("teller", &teller)?;
    let teller = clusters[1].lookup_on::<Teller>("a", "teller").await?;
    teller.greet(1)?;
    let customer = Customer::spawn(clusters[1].system(), CustomerState(teller));
    customer.visit().await?;
    system.sleep(Duration::from_secs(1)).await;
    assert_eq!(account.balance().await?, 8);
    Ok(())
}

/// Removes the time and the numbers of actors from a line of a trace.
fn without_numbers(line: &str) -> String {
    let words = line.split_whitespace().skip(1);
    let words: Vec<_> = words.filter_map(|it| it.split('#').next()).collect();
    words.join(" ")
}

#[test]
fn report_has_the_messages_of_the_user_and_none_of_the_library() {
    let found = Explorer::new(0..1).run(wrong_balance).unwrap_err();
    println!("{found}");
    let trace = found.trace().to_string();
    let lines: Vec<_> = trace.lines().map(without_numbers).collect();
    let count = |text: &str| lines.iter().filter(|it| it.contains(text)).count();
    for (text, times) in [
        ("a: Teller Greet(1), from node b", 1),
        ("a: Teller Greet(2), from Customer on b", 1),
        ("a: Teller PayIn { amount: 7 }, from Customer on b", 1),
        (
            "a: Teller sends Deposit { amount: 7 } to Account \"main\"",
            1,
        ),
        (
            ": Account \"main\" Deposit { amount: 7 }, from log entry ",
            3,
        ),
        ("the simulation sends Balance to Account \"main\"", 1),
        (": Account \"main\" Balance, from a client", 1),
        ("RaftEndpoint", 0),
        ("Leases", 0),
    ] {
        assert_eq!(count(text), times, "{text}");
    }
    assert!(found.to_string().contains("ZCTOR_SIM_TRACE=all shows them"));
    let mut entries = found.trace().entries();
    let pay_in = entries.find(|it| it.message() == Some("PayIn")).unwrap();
    assert_eq!(pay_in.from().unwrap().protocol(), "Customer");
    assert!(found.trace().mermaid().contains(": sends Deposit"));
}
