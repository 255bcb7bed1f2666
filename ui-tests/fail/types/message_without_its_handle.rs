use zctor::prelude::*;

#[actor]
enum Counter {
    Add(i64),
}

fn send(pool: zctor::ActorPool<Counter>, counter: CounterHandle, plain: Handle<Counter>) {
    _ = pool.add(1);
    _ = counter.downgrade().add(1);
    _ = plain.add(1);
}

fn main() {}
