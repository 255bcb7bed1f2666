//! The future of a message: the future of one of the actor's handlers, and the port for its result.
//!
//! Generated code calls the handler in a plain `match`, and returns a variant of one of the enums
//! here. They nest for actors with more messages. An async block with an `.await` for each message
//! takes the compiler four times as long to check, and holds the envelope besides.

use std::mem::needs_drop;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use pin_project_lite::pin_project;

use crate::actor::answer::{Answers, ReplyTo};
use crate::actor::handler::Running;
use crate::failure::Failure;

macro_rules! one_of {
    ($name:ident, $projection:ident: $($variant:ident $port:ident),+) => {
        pin_project! {
            /// A handler that runs, with a variant for each type of future.
            #[project = $projection]
            #[allow(missing_debug_implementations, missing_docs)]
            pub enum $name<$($variant, $port),+> {
                $($variant { #[pin] future: $variant, port: $port },)+
                /// The message is answered or skipped.
                Done,
            }
        }

        impl<$($variant, $port),+> $name<$($variant, $port),+> {
            /// Drops the future. Without optimization, each `set` takes stack for a whole `Self`.
            #[inline]
            fn clear(mut self: Pin<&mut Self>) {
                self.set(Self::Done);
            }
        }

        impl<$($variant, $port),+> Future for $name<$($variant, $port),+>
        where
            $($port: ReplyTo, $variant: Answers<$port>,)+
        {
            type Output = Result<(), Failure>;

            #[inline]
            fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
                Poll::Ready(match self.as_mut().project() {
                    $($projection::$variant { future, port } => {
                        let output = ready!(future.poll(cx));
                        let port = port.take();
                        // The caller gets its reply after the handler has released everything.
                        if const { $port::REPLIES && needs_drop::<$variant>() } {
                            self.clear();
                        }
                        $variant::answer(output, port)
                    })+
                    $projection::Done => Ok(()),
                })
            }
        }

        impl<$($variant, $port),+> Running for $name<$($variant, $port),+>
        where
            $($port: ReplyTo, $variant: Answers<$port>,)+
        {
        }
    };
}

one_of!(OneOf1, Pinned1: F0 P0);
one_of!(OneOf2, Pinned2: F0 P0, F1 P1);
one_of!(OneOf3, Pinned3: F0 P0, F1 P1, F2 P2);
one_of!(OneOf4, Pinned4: F0 P0, F1 P1, F2 P2, F3 P3);
one_of!(OneOf5, Pinned5: F0 P0, F1 P1, F2 P2, F3 P3, F4 P4);
one_of!(OneOf6, Pinned6: F0 P0, F1 P1, F2 P2, F3 P3, F4 P4, F5 P5);
