//! A handler drops its temporaries in the order of its crate's edition, even if its body is a `$body:block`.

use std::sync::Mutex;

use zctor::prelude::*;

static DROPS: Mutex<String> = Mutex::new(String::new());

struct Noisy(char);

impl Noisy {
    fn touch(&self) {}
}

impl Drop for Noisy {
    fn drop(&mut self) {
        DROPS.lock().unwrap().push(self.0);
    }
}

fn take_drops() -> String {
    std::mem::take(&mut DROPS.lock().unwrap())
}

macro_rules! with_body {
    ($body:block) => {
        fn plain() $body

        #[actor]
        enum Order {
            #[reply(())]
            Writes,
            #[reply(())]
            Reads,
            #[reply(())]
            Returns,
            #[reply(())]
            Awaits,
            #[reply(())]
            AwaitsAndReads,
        }

        struct OrderState;

        #[handlers]
        impl OrderActor for OrderState {
            fn writes(&mut self) $body
            fn reads(&self) $body
            fn returns(&mut self) -> () $body
            async fn awaits(&mut self) $body
            async fn awaits_and_reads(&self) $body
        }
    };
}

// Edition 2021 drops the local first, and edition 2024 the temporary.
with_body!({
    let _local = Noisy('l');
    Noisy('t').touch()
});

fn main() -> zctor::Result<()> {
    plain();
    let expected = take_drops();
    let system = System::new()?;
    let order = Order::spawn(&system, OrderState);
    order.writes().wait()?;
    order.reads().wait()?;
    order.returns().wait()?;
    order.awaits().wait()?;
    order.awaits_and_reads().wait()?;
    assert_eq!(take_drops(), expected.repeat(5));
    system.shutdown().wait()
}
