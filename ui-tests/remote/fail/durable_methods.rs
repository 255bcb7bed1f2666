use std::time::Duration;

use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{Outcome, Row};

#[actor(durable, worker)]
enum Mail { Send }

#[actor(durable, key = u64, appends(Step))]
enum Order {
    #[query]
    #[reply(u32)]
    Total,
    #[internal]
    Got(Outcome<u32>),
}

#[derive(Row)]
#[row(table = "steps", index = [name])]
struct Step { name: String }

type Orders = Durable<Order>;

fn outcome_as_result(outcome: Outcome<u32>) -> u32 { outcome.unwrap().pow(2) }
fn ask_timeout(ctx: &mut Context<Order>) { ctx.ask::<Order>(7).total().timeout(Duration::MAX).then(Order::Got) }
fn job_id(ctx: &mut Context<Order>) { ctx.job::<Mail>().send().id("a").detach() }
fn job_retry(ctx: &mut Context<Order>) { ctx.job::<Mail>().send().retry(3).detach() }
fn worker_resource() { Mail::worker_builder().resource(1).concurrency(2); }

async fn until_without_query(orders: Orders) { orders.watch(7).until(|order| order.total > 0).await.unwrap(); }
async fn await_without_query(orders: Orders) { orders.watch(7).await.unwrap(); }
async fn watch_as_channel(orders: Orders) { orders.watch(7).total().recv().await; }
async fn early_timeout(orders: Orders) { orders.watch(7).total().timeout(Duration::MAX).until(|_| true).await; }
fn blocking_until(orders: Orders) { orders.watch(7).total().until(|_| true).wait().unwrap(); }

fn condition_without_index(orders: Orders) { orders.rows().equal("a").page(9); }
fn key_and_index(orders: Orders) { orders.rows().of(7).by(Step::BY_NAME).page(9); }
fn filter(orders: Orders) { orders.rows().filter(|step| step.name.is_empty()).page(9); }
async fn limit(orders: Orders) { orders.rows().limit(9).await; }
async fn without_page(orders: Orders) { orders.rows().of(7).await.unwrap().len(); }
fn borrowed_range(orders: Orders) { let _ = orders.rows().by(Step::BY_NAME).range("a".."b"); }
fn borrowed_cursor(orders: Orders) { let _ = orders.rows().after("a"); }

fn main() {}
