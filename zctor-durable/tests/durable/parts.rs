//! Durable actors and workers whose handlers are in parts.

use std::sync::mpsc;

use zctor::prelude::*;
use zctor::sim;
use zctor_durable::prelude::*;

#[actor(durable, key = u8)]
enum Purse {
    #[part(Payments)]
    #[reply(())]
    Deposit(u64),
    #[part(Statements)]
    #[query]
    #[reply(u64)]
    Balance,
}

#[handlers]
impl PurseActor for u64 {}

#[handlers(Purse)]
impl Payments for u64 {
    fn deposit(&mut self, amount: u64) {
        *self += amount;
    }
}

#[handlers(Purse)]
impl Statements for u64 {
    fn balance(&self) -> u64 {
        *self
    }
}

#[actor(durable, worker)]
enum Post {
    #[part(Letters)]
    Letter(u8),
    Parcel(u8),
}

struct PostState(mpsc::Sender<u8>);

#[handlers]
impl PostActor for PostState {
    async fn parcel(&self, number: u8) -> zctor::Result<()> {
        Ok(self.0.send(number)?)
    }
}

#[handlers(Post)]
impl Letters for PostState {
    async fn letter(&self, number: u8) -> zctor::Result<()> {
        Ok(self.0.send(number)?)
    }
}

#[test]
fn commands_and_queries_run_in_parts() {
    sim::explore(0..3, |system| async move {
        let store = Store::memory(&system);
        let purses = Purse::durable(&store, |_| 0).await.unwrap();
        purses.get(1).deposit(5).await.unwrap();
        assert_eq!(purses.get(1).balance().await.unwrap(), 5);
    });
}

#[test]
fn jobs_run_in_parts() {
    sim::explore(0..3, |system| async move {
        let (store, (sender, done)) = (Store::memory(&system), mpsc::channel());
        Post::worker(&store, PostState(sender)).await.unwrap();
        store.job::<Post>().letter(1).await.unwrap();
        store.job::<Post>().parcel(2).await.unwrap();
        system.sleep(std::time::Duration::from_secs(5)).await;
        assert_eq!(done.try_iter().sum::<u8>(), 3);
    });
}
