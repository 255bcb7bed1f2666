//! Checks what the page says about sending an ask as a tell.

use zctor::prelude::*;

use crate::scenario::{Log, MINUTE, SECOND, is_ready};

#[actor(mailbox = 1)]
enum Shop {
    #[reply(())]
    Buy(&'static str),
}

struct ShopState(Log);

#[handlers]
impl ShopActor for ShopState {
    async fn buy(&mut self, item: &'static str) {
        tokio::time::sleep(MINUTE).await;
        self.0.note(item);
    }
}

#[tokio::test(start_paused = true)]
async fn ask_through_recipient_waits_for_slot_but_not_for_reply() {
    let (system, log) = (System::on_tokio().unwrap(), Log::default());
    let shop = Shop::spawn(&system, ShopState(log.clone()));
    shop.recipient(Shop::Buy).send("tea").await.unwrap();
    assert_eq!(log.after(SECOND).await, "");
    shop.recipient(Shop::Buy).send("jam").await.unwrap();
    assert!(!is_ready(shop.recipient(Shop::Buy).send("tart")).await);
    shop.recipient(Shop::Buy).send("toast").await.unwrap();
    assert_eq!(log.settled().await, "tea, jam, toast");
    system.shutdown().await.unwrap();
}
