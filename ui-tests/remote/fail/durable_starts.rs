use std::cell::Cell;

use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_keyed::prelude::*;

#[actor(durable, worker)]
enum Payments { Charge }

#[handlers]
impl PaymentsActor for u8 { fn charge(&self) {} }

#[handlers]
impl PaymentsActor for Cell<u8> { fn charge(&self) {} }

#[actor(durable, key = u64)]
enum Order { Place }

#[handlers]
impl OrderActor for u8 { fn place(&mut self) {} }

#[actor(key = u64)]
enum Room { Touch }

#[handlers]
impl RoomActor for u8 { fn touch(&mut self) {} }

#[derive(serde::Serialize, serde::Deserialize)]
struct CartState { order: OrderHandle }

#[derive(serde::Serialize, serde::Deserialize)]
struct ShopState { orders: Durable<Order> }

fn state_is_not_sync(store: &Store) { let _ = Payments::worker(store, Cell::new(0_u8)); }
fn state_without_handlers(store: &Store) { let _ = Payments::worker(store, String::new()); }
fn factory_for_worker(store: &Store) { let _ = Payments::worker(store, || 0_u8); }
fn worker_as_durable(store: &Store) { let _ = Payments::durable(store, |_| 0_u8); }
fn durable_as_worker(store: &Store) { let _ = Order::worker(store, 0_u8); }
fn worker_with_durable_builder(store: &Store) { let _ = Payments::durable_builder().build(store, |_| 0_u8); }
fn durable_with_worker_builder(store: &Store) { let _ = Order::worker_builder().build(store, 0_u8); }
fn async_keyed_factory(system: &System) { let _ = Room::keyed(system, |_| async { 0_u8 }); }
fn async_durable_factory(store: &Store) { let _ = Order::durable(store, |_| async { 0_u8 }); }

async fn not_awaited(store: &Store) -> zctor::Result<()> {
    let orders = Order::durable(store, |_| 0_u8);
    orders.get(7).place().await?;
    Ok(())
}

async fn not_awaited_before_question_mark(store: &Store) -> zctor::Result<()> {
    let orders = Order::durable(store, |_| 0_u8)?;
    orders.get(7).place().await?;
    Ok(())
}

async fn worker_as_durable_and_used(store: &Store) -> zctor::Result<()> {
    let payments = Payments::durable(store, |_| 0_u8).await?;
    payments.get(7).charge().await?;
    Ok(())
}

async fn client_of_worker(store: &Store) { let _ = Payments::durable_client(store).await; }
async fn keyed_as_durable(store: &Store) { let _ = Room::durable(store, |_| 0_u8).await.unwrap().get(7).touch(); }
fn async_factory_for_builder(store: &Store) { let _ = Order::durable_builder().build(store, async |_| 0_u8); }
fn fallible_factory(store: &Store) { let _ = Order::durable(store, |_| "0".parse::<u8>()); }

fn generic_start<P: zctor::HandledBy<S>, S>(_factory: impl Fn() -> S) {}
fn async_factory_for_generic_start() { generic_start::<Order, _>(async || 0_u8); }

fn main() {}
