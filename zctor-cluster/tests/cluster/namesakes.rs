//! Two nodes that were admitted under one name, on the two sides of a partition.

use std::time::Duration;

use zctor::sim::Sim;
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config};

use crate::support::rounds;

fn join(sim: &Sim, machine: &str, name: &str, seeds: &[&str]) -> Cluster {
    let machine = sim.system().node(machine);
    let config = Config::new(name, Simulated::new(&machine)).seeds(seeds.iter().copied());
    Cluster::join(&machine.system(), config).wait().unwrap()
}

#[test]
fn one_of_two_nodes_with_a_name_leaves_and_says_why() {
    for seed in 0..rounds(200) {
        let sim = Sim::builder(seed).quiet().build();
        let side = ["a", "x1"].map(|it| sim.system().node(it));
        let _others = ["b", "x2"].map(|it| sim.system().node(it));
        sim.system().partition(&side);
        let seeds = ["a", "b"].map(|name| join(&sim, name, name, &["a", "b"]));
        let twins = [("x1", "a"), ("x2", "b")].map(|(at, seed)| join(&sim, at, "x", &[seed]));
        sim.system().heal();
        sim.advance(Duration::from_secs(60));

        let problems = twins
            .each_ref()
            .map(|it| zctor_health::collect(it.system()).problems);
        let stays = problems.iter().position(Vec::is_empty);
        let stays = stays.unwrap_or_else(|| panic!("seed {seed}: {problems:#?}"));
        let texts = Vec::from_iter(problems[1 - stays].iter().map(|(_, it)| &it.text));
        assert_eq!(
            texts,
            ["this node, `x`, has left the cluster: another node has its name"],
            "seed {seed}"
        );
        let counts =
            [&seeds[0], &seeds[1], &twins[stays], &twins[1 - stays]].map(|it| it.nodes().len());
        assert_eq!(counts, [2, 2, 2, 0], "seed {seed}");
    }
}

#[test]
fn node_that_was_replaced_while_it_was_cut_off_leaves() {
    for seed in 0..rounds(50) {
        let sim = Sim::builder(seed).quiet().build();
        let _seeds = ["a", "b"].map(|name| join(&sim, name, name, &["a"]));
        let (old, _machine) = (join(&sim, "x1", "x", &["a"]), sim.system().node("x2"));
        sim.system().partition([&sim.system().node("x1")]);
        sim.advance(Duration::from_secs(10));
        let new = join(&sim, "x2", "x", &["a"]);
        sim.system().heal();
        sim.advance(Duration::from_secs(60));
        let problems = zctor_health::collect(old.system()).problems;
        assert!(
            problems[0].1.text.ends_with("another node has its name"),
            "{problems:?}"
        );
        assert_eq!([old, new].map(|it| it.nodes().len()), [0, 2], "seed {seed}");
    }
}

#[test]
fn restarts_under_the_same_name_make_no_node_leave() {
    for seed in 0..rounds(50) {
        let (sim, names) = (Sim::builder(seed).quiet().build(), ["a", "b", "c"]);
        let mut nodes = names.map(|name| join(&sim, name, name, &names));
        for index in (0..3).cycle().take(9) {
            sim.system().node(names[index]).restart();
            nodes[index] = join(&sim, names[index], names[index], &names);
            sim.advance(Duration::from_millis(seed * 700));
        }
        sim.advance(Duration::from_secs(60));
        assert_eq!(nodes.map(|it| it.nodes().len()), [2; 3], "seed {seed}");
    }
}
