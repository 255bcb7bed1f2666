use zctor::prelude::*;

#[actor]
enum Network {
    #[part(Peers)]
    Connect(String),
    #[part(Status)]
    #[reply(usize)]
    Count,
    Reset,
}

struct NetworkState(Vec<String>);

#[handlers]
impl NetworkActor for NetworkState {
    fn reset(&mut self) {
        self.0.clear()
    }
}

#[handlers(Peers)]
impl Peers for NetworkState {
    fn connect(&mut self, peer: String) {
        self.0.push(peer)
    }
}

#[handlers(crate::Status)]
impl crate::Status for NetworkState {
    fn count(&self, ctx: &mut Context<Network>) -> usize {
        ctx.stop();
        self.0.len()
    }
}

#[actor]
enum Cache<T> {
    #[part(Writes)]
    Put(T),
    #[part(Stops)]
    Close,
}

struct CacheState<T>(Vec<T>);

#[handlers(Writes<T>)]
impl<T: Send + 'static> Writes<T> for CacheState<T> {
    fn put(&mut self, value: T) {
        self.0.push(value)
    }
}

#[handlers(Stops<T>)]
impl<T: Send + 'static> Stops<T> for CacheState<T> {
    fn close(&mut self, ctx: &mut Context<Cache<T>>) {
        ctx.stop();
    }
}

fn main() {}
