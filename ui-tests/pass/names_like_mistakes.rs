//! Correct programs that resemble a `ctx` without its parameter, or a part with a wrong name.
#![allow(non_upper_case_globals)]

use zctor::prelude::*;

struct Log;

impl Log {
    fn stop(&self) {}
}

#[actor]
enum Job {
    Finish,
}

/// Declares a state whose handler has this body, and no context parameter.
macro_rules! state {
    ($body:block) => {
        struct JobState;

        #[handlers]
        impl JobActor for JobState {
            fn finish(&mut self) $body
        }
    };
}

mod of_a_static {
    use super::*;

    pub(crate) static ctx: Log = Log;
    state!({ ctx.stop() });
}

mod of_a_constant {
    use super::*;

    const ctx: Log = Log;
    state!({ ctx.stop() });
}

mod of_a_function {
    use super::*;

    fn ctx() -> Log {
        Log
    }
    state!({ ctx().stop() });

    /// An import of `ctx` would be ambiguous here, although the expression is not.
    fn with_a_glob() {
        use crate::of_a_static::*;

        state!({ ctx.stop() });
    }
}

mod of_locals {
    use super::*;

    mod ctx {
        pub(super) fn stop() {}
    }

    struct Request {
        ctx: Log,
    }

    state!({
        ctx::stop();
        assert_eq!(stringify!(ctx.stop()), "ctx.stop()");
        [Log].iter().for_each(|ctx| ctx.stop());
        let request = Request { ctx: Log };
        request.ctx.stop();
        let Request { ctx } = request;
        ctx.stop();
    });
}

mod network {
    use zctor::prelude::*;

    #[actor]
    pub enum Network {
        #[part(Peers)]
        Connect(String),
    }
}

/// The enum has the name of its part, and a struct in another module has it too.
mod one_name {
    use zctor::prelude::*;

    use crate::network::{self, Network as Peers};

    mod list {
        pub(super) struct Peers(pub(super) Vec<String>);
    }

    #[handlers(Peers)]
    impl network::Peers for list::Peers {
        fn connect(&mut self, peer: String) {
            self.0.push(peer);
        }
    }
}

/// A part hides a struct that a glob imports.
mod hidden_struct {
    use zctor::prelude::*;

    use crate::*;

    type Used = Job;

    #[actor]
    enum Audit {
        #[part(Log)]
        Write,
    }

    #[handlers(Audit)]
    impl Log for crate::Log {
        fn write(&mut self) {}
    }
}

fn main() {}
