use zctor::prelude::*;

#[actor]
enum Back {
    #[reply(u32)]
    Find,
}

#[actor]
enum Front {
    #[reply(u32, error = std::io::Error, deferred)]
    Find,
}

struct FrontState(BackHandle);

#[handlers]
impl FrontActor for FrontState {
    fn find(&mut self, reply: Reply<u32, std::io::Error>) {
        self.0.find().forward(reply);
    }
}

fn main() {}
