//! A metavariable stands for one whole, wherever it stands: `2 * $n` is 6 if `$n` is `1 + 2`.
#![deny(warnings)]

use std::fmt::Debug;

use zctor::{Batch, prelude::*};

pub struct Held<const N: usize>;
pub struct Signed<const N: i32>;

macro_rules! fields {
    ($name:ident, $n:expr, $number:literal, $type:ty, $path:path, $block:block, $static:lifetime) => {
        #[actor]
        pub enum $name {
            Behind([u8; 2 * $n]),
            Before([u8; $n * 2]),
            Alone([u8; $n]),
            Braced([u8; { 2 * $n }], [u8; 2 * { $n }]),
            Parenthesized([u8; (2 * $n)]),
            Nested { all: [[u8; 2 * $n]; 3 * $n] },
            Negative([u8; (2 - $number) as usize], Signed<$number>),
            Objects(Box<$type>, &$static $type),
            Path($path, Vec<$path>),
            Block([u8; 2 * $block], Held<$block>),
            Argument(Held<{ 2 * $n }>, Held<{ $n }>),
            #[latest(by = 0)]
            Latest([u8; 2 * $n]),
            #[batch]
            Gathered([u8; 2 * $n]),
        }

        struct Fields;

        #[handlers]
        impl Fields_Actor for Fields {
            fn behind(&mut self, all: [u8; 2 * $n]) {
                let _: [u8; 6] = all;
            }
            fn before(&mut self, all: [u8; $n * 2]) {
                let _: [u8; 6] = all;
            }
            fn alone(&mut self, all: [u8; $n]) {
                let _: [u8; 3] = all;
            }
            fn braced(&mut self, first: [u8; { 2 * $n }], second: [u8; 2 * { $n }]) {
                let _: ([u8; 6], [u8; 6]) = (first, second);
            }
            fn parenthesized(&mut self, all: [u8; (2 * $n)]) {
                let _: [u8; 6] = all;
            }
            fn nested(&mut self, all: [[u8; 2 * $n]; 3 * $n]) {
                let _: [[u8; 6]; 9] = all;
            }
            fn negative(&mut self, all: [u8; (2 - $number) as usize], _: Signed<$number>) {
                let _: [u8; 3] = all;
            }
            fn objects(&mut self, owned: Box<$type>, borrowed: &$static $type) {
                assert_eq!(format!("{owned:?}"), format!("{borrowed:?}"));
            }
            fn path(&mut self, one: $path, all: Vec<$path>) {
                assert_eq!(all, [one]);
            }
            fn block(&mut self, all: [u8; 2 * $block], _: Held<$block>) {
                let _: [u8; 6] = all;
            }
            fn argument(&mut self, first: Held<{ 2 * $n }>, second: Held<{ $n }>) {
                let _: (Held<6>, Held<3>) = (first, second);
            }
            fn latest(&mut self, all: [u8; 2 * $n]) {
                let _: [u8; 6] = all;
            }
            fn gathered(&mut self, all: Batch<[u8; 2 * $n]>) {
                let _: Vec<[u8; 6]> = all.collect();
            }
        }
    };
}

fields!(Fields_, 1 + 2, -1, dyn Debug + Send + Sync, std::string::String, { 1 + 2 }, 'static);

macro_rules! answers {
    ($n:expr, $type:ty, $body:block, $pattern:pat) => {
        #[actor]
        enum Answers {
            #[reply([u8; 2 * $n])]
            Whole,
            #[reply(u8, error = [u8; 2 * $n])]
            Failing,
            #[reply(Result<u8, [u8; 2 * $n]>)]
            Result,
            #[reply(Box<$type>)]
            Object,
            #[reply([u8; 2 * $n], deferred)]
            Later,
            #[reply(usize)]
            Body,
            #[reply(usize)]
            Field { of: (usize, usize) },
            #[reply(usize)]
            Allowed,
            #[reply(usize)]
            Waiting,
            #[reply(usize)]
            Pattern(usize, usize),
        }

        struct Answering(usize);

        #[handlers]
        impl AnswersActor for Answering {
            async fn on_start(&mut self) {
                self.0 = 2 * $n;
            }
            fn whole(&self) -> [u8; 2 * $n] {
                [1; 6]
            }
            fn failing(&self) -> Result<u8, [u8; 2 * $n]> {
                Err([1; 6])
            }
            fn result(&self) -> Result<u8, [u8; 2 * $n]> {
                Err([1; 6])
            }
            fn object(&self) -> Box<$type> {
                Box::new(1)
            }
            fn later(&self, reply: Reply<[u8; 2 * $n]>) {
                reply.send([1; 6]);
            }
            fn body(&self) -> usize $body
            fn field(&self, of: (usize, usize)) -> usize {
                of.0 * $n
            }
            fn allowed(&self) -> usize {
                #![allow(clippy::identity_op)]
                2 * $n
            }
            async fn waiting(&self) -> usize {
                2 * $n + self.0
            }
            fn pattern(&self, $pattern: usize, by: usize) -> usize {
                by * $n
            }
        }
    };
}

answers!(1 + 2, dyn Debug + Send, { 2 * (1 + 2) }, _);

macro_rules! family {
    ($most:expr, $within:literal, $strategy:ident, $many:expr, $limit:expr, $n:expr, $child:ty, $mailbox:expr) => {
        #[supervisor(max_restarts = $most, within = $within, strategy = $strategy, mailbox = $mailbox)]
        enum Family {
            #[child(count = $many, shutdown = $limit)]
            Member($child),
            #[child(dynamic)]
            Guest($child, [u8; 2 * $n]),
            #[reply([u8; 2 * $n])]
            Sizes,
        }

        struct Parent;

        impl FamilyChildren for Parent {
            fn member(&mut self, _: &FamilyHandle, _index: usize) -> Child<$child> {
                Answers::child(Answering(0))
            }
            fn guest(&mut self, _: &FamilyHandle, all: [u8; 2 * $n]) -> Child<$child> {
                let _: [u8; 6] = all;
                Answers::child(Answering(0))
            }
        }

        #[handlers]
        impl FamilyActor for Parent {
            fn sizes(&self) -> [u8; 2 * $n] {
                [1; 6]
            }
        }
    };
}

const MANY: usize = 2;
const ROOM: usize = 8;
const RATE: u32 = 9;

family!(5, "10s", one_for_all, MANY, "1s", 1 + 2, Answers, ROOM);

macro_rules! generic {
    ($block:block, $bound:path, $n:expr, $path:path, $rate:path) => {
        #[actor(mailbox = $path)]
        pub enum Generic<T: $bound, const N: usize = $block>
        where
            [T; 2 * $n]: Debug,
        {
            #[limit($rate, per = "1s")]
            Add([T; N], [T; 2 * $n]),
        }
    };
}

macro_rules! braced {
    ($block:block) => {
        #[actor]
        enum Braced {
            Alone([u8; $block], Held<$block>),
        }
    };
}

braced!({ 4 });

generic!({ 2 * 2 }, Debug, 1 + 2, self::ROOM, self::RATE);

fn main() -> zctor::Result<()> {
    let _: [Fields_; 4] = [
        Fields_::Behind([0; 6]),
        Fields_::Before([0; 6]),
        Fields_::Alone([0; 3]),
        Fields_::Nested { all: [[0; 6]; 9] },
    ];
    let system = System::new()?;
    let fields = Fields_::spawn(&system, Fields);
    fields.objects(Box::new(1), &1)?;
    fields.path("a".to_owned(), vec!["a".to_owned()])?;

    let answers = Answers::spawn(&system, Answering(0));
    assert_eq!(answers.whole().wait()?, [1; 6]);
    assert_eq!(answers.later().wait()?, [1; 6]);
    assert_eq!(answers.body().wait()?, 6);
    assert_eq!(answers.field((2, 0)).wait()?, 6);
    assert_eq!(answers.allowed().wait()?, 6);
    assert_eq!(answers.waiting().wait()?, 12);
    assert_eq!(answers.pattern(1, 2).wait()?, 6);

    let family = Family::spawn(&system, Parent);
    assert_eq!(family.members().len(), 2);
    assert_eq!(family.sizes().wait()?, [1; 6]);
    assert_eq!(Family::MAILBOX.capacity(), Some(8));
    family.start_guest([0; 6]).wait()?;

    let _: Generic<u8> = Generic::Add([0; 4], [0; 6]);
    system.shutdown().wait()
}
