use zctor::prelude::*;

#[actor(durable, worker)]
enum Payments {
    #[reply(u8)]
    Charge(u64),
}

#[handlers]
impl PaymentsActor for u8 {
    async fn charge(&mut self, _cents: u64) -> u8 { 0 }
}

#[handlers]
impl PaymentsActor for u16 {
    fn on_start(&mut self) {}
    async fn charge(&self, _cents: u64) -> u8 { 0 }
}

// A body and a signature are expanded several times, and each mistake is reported once.
#[handlers]
impl PaymentsActor for u32 {
    async fn charge(&self, cents: u64) -> u8 { cents }
}

#[handlers]
impl PaymentsActor for u64 {
    fn charge(&self, cents: u64) -> u8 { cents.unknown() }
}

#[handlers]
impl PaymentsActor for i8 {
    async fn charge(&self, _cents: u64) -> u8 { unknown }
}

#[handlers]
impl PaymentsActor for i16 {
    async fn charge(&self, _cents: u32) -> u8 { 0 }
}

#[handlers]
impl PaymentsActor for i32 {
    async fn charge(&self, _cents: u64) -> String { String::new() }
}

#[handlers]
impl PaymentsActor for i64 {
    async fn charge(&self, _cents: Unknown) -> u8 { 0 }
}

#[handlers]
impl PaymentsActor for i128 {
    async fn charge(&self, _cents: u64) -> u8 {
        let shared = std::rc::Rc::new(0);
        async {}.await;
        *shared
    }
}

#[handlers]
impl PaymentsActor for String {
    async fn charge(&self, _cents: u64) -> u8 {
        self.push('a');
        0
    }
}

#[handlers]
impl PaymentsActor for char {
    async fn charge(&self, _cents: u64) -> u8 {
        let text = String::new();
        drop(text);
        text.len() as u8
    }
}

#[handlers]
impl PaymentsActor for bool {
    async fn charge(&self, _cents: &u64) -> u8 { 0 }
}

#[handlers]
impl PaymentsActor for f32 {
    async fn charge(&self, _cents: u64, _ctx: &mut Context<Other>) -> u8 { 0 }
}

#[actor]
enum Other { Run }

fn main() {}

#[actor(durable, worker)]
enum Generated {
    Run,
}

macro_rules! run {
    () => {
        #[allow(refining_impl_trait)]
        fn run(&mut self, _: &mut Context<Generated>) -> impl Future<Output = ()> + Send {
            std::future::ready(())
        }
    };
}

#[handlers]
impl GeneratedActor for () {
    run!();
}
