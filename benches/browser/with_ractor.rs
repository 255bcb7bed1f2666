use ractor::{Actor, ActorProcessingErr, ActorRef, RpcReplyPort};
use wasm_bindgen::prelude::wasm_bindgen;

enum Message {
    Add(i32),
    Get(RpcReplyPort<i32>),
}

struct Counter;

impl Actor for Counter {
    type Msg = Message;
    type State = i32;
    type Arguments = ();

    async fn pre_start(&self, _: ActorRef<Message>, (): ()) -> Result<i32, ActorProcessingErr> {
        Ok(0)
    }

    async fn handle(
        &self,
        _: ActorRef<Message>,
        message: Message,
        count: &mut i32,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            Message::Add(by) => *count += by,
            Message::Get(reply) => reply.send(*count)?,
        }
        Ok(())
    }
}

#[wasm_bindgen]
pub async fn count() -> Option<i32> {
    let (counter, task) = Actor::spawn(None, Counter, ()).await.ok()?;
    counter.cast(Message::Add(5)).ok()?;
    let count = ractor::call!(counter, Message::Get).ok();
    counter.stop(None);
    task.await.ok()?;
    count
}
