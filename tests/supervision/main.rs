//! Supervisors, their children and pools of actors.

#[path = "../support/counters.rs"]
mod counters;
#[path = "../support/crew.rs"]
mod crew;
#[path = "../support/executors.rs"]
mod executors;
#[path = "../support/mod.rs"]
mod support;

mod actors;
mod backoff;
mod child_mailboxes;
mod concurrent_stop;
mod deadlocks;
mod dynamic_children;
mod end_of_parent;
mod end_of_trees;
mod ended_children;
mod failed_starts;
mod grace;
mod interrupted_plans;
mod left_out;
mod nested;
mod outages;
mod pool_exploration;
mod pool_resize;
mod pool_supervision;
mod pools;
mod restart_cleanup;
mod restart_under_backpressure;
mod restarts;
mod spawned_restarts;
mod stderr_reports;
mod strategies;
mod stress;
mod tasks;
mod tree_output;
mod worker_budgets;
