//! Generates equivalent programs for each library: actors with a state of two fields and messages
//! with two fields, half of them asks, and a function that spawns each actor and sends it every
//! message.

use std::fmt::Write;

/// The types of the two fields of each message.
#[derive(Clone, Copy)]
pub enum Types {
    /// `u64` and `String`, for which zctor's macros generate less code.
    Standard,
    /// A struct around each of them, declared beside each actor.
    Own,
}

impl Types {
    /// Returns the declarations in the module of an actor.
    fn declarations(self) -> &'static str {
        match self {
            Types::Standard => "",
            Types::Own => "pub struct Amount(pub u64);\npub struct Text(pub String);",
        }
    }

    /// Returns the types of the fields `amount` and `text`.
    fn names(self) -> [&'static str; 2] {
        match self {
            Types::Standard => ["u64", "String"],
            Types::Own => ["Amount", "Text"],
        }
    }

    /// Returns the values that a sender passes for both fields.
    fn values(self) -> [&'static str; 2] {
        match self {
            Types::Standard => ["1", "String::new()"],
            Types::Own => ["Amount(1)", "Text(String::new())"],
        }
    }
}

/// How the handlers are written.
#[derive(Clone, Copy)]
pub enum Handlers {
    /// `fn(&mut self)`.
    Plain,
    /// `async fn(&self)`, whose body zctor has the compiler check twice.
    Async,
}

#[derive(Clone, Copy)]
pub struct Shape {
    pub actors: usize,
    /// The messages of each actor.
    pub messages: usize,
    pub types: Types,
    pub handlers: Handlers,
}

impl Shape {
    pub fn plain(actors: usize, messages: usize, types: Types) -> Shape {
        Shape {
            actors,
            messages,
            types,
            handlers: Handlers::Plain,
        }
    }

    /// Returns the statements of a handler, which use `state`.
    fn statements(self, state: &str, message: usize) -> String {
        let inner = match self.types {
            Types::Standard => "",
            Types::Own => ".0",
        };
        match self.handlers {
            Handlers::Plain => {
                format!("{state}.sum += amount{inner} + {message}; {state}.last = text{inner};")
            }
            Handlers::Async => format!(
                "let sum = {state}.sum + amount{inner} + {message}; std::future::ready(()).await; \
                 std::hint::black_box((sum, &{state}.last, text{inner}));"
            ),
        }
    }

    /// Returns a handler as a method of the state, as zctor and kameo have it.
    fn method(self, message: usize) -> String {
        let [amount, text] = self.types.names();
        let (keywords, receiver) = match self.handlers {
            Handlers::Plain => ("fn", "&mut self"),
            Handlers::Async => ("async fn", "&self"),
        };
        let (reply, value) = if is_ask(message) {
            (" -> u64", "self.sum")
        } else {
            ("", "")
        };
        let statements = self.statements("self", message);
        format!(
            "{keywords} message{message}({receiver}, amount: {amount}, text: {text}){reply} \
             {{ {statements} {value} }}"
        )
    }
}

/// Returns the source with another constant in the body of its first handler.
pub fn edited(source: &str) -> String {
    source.replacen(" + 0;", " + 1000;", 1)
}

pub struct Program {
    pub name: &'static str,
    pub dependencies: &'static str,
    pub source: fn(Shape) -> String,
}

pub const PLAIN: Program = Program {
    name: "zctor",
    dependencies: "zctor = { path = \"ZCTOR\" }",
    source: zctor,
};

/// Like [`PLAIN`], with durable actors in SQLite. It compiles only with [`Types::Standard`].
pub const DURABLE: Program = Program {
    name: "zctor-durable",
    dependencies: "serde = { version = \"1\", features = [\"derive\"] }\n\
                   zctor = { path = \"ZCTOR\" }\n\
                   zctor-durable = { path = \"ZCTOR/zctor-durable\" }",
    source: durable,
};

/// zctor and its rivals.
pub const PROGRAMS: &[Program] = &[
    PLAIN,
    Program {
        name: "kameo",
        dependencies: "kameo = \"0.22\"\n\
                       tokio = { version = \"1\", features = [\"rt-multi-thread\"] }",
        source: kameo,
    },
    Program {
        name: "ractor",
        dependencies: "ractor = \"0.16\"\n\
                       tokio = { version = \"1\", features = [\"rt-multi-thread\"] }",
        source: ractor,
    },
];

/// Appends a line. Writing to a `String` does not fail.
macro_rules! put {
    ($text:expr, $($arguments:tt)*) => {
        let _ = writeln!($text, $($arguments)*);
    };
}

fn is_ask(message: usize) -> bool {
    message % 2 == 1
}

const ZCTOR_MAIN: &str = "pub fn main() -> zctor::Result<()> { let system = zctor::System::new()?; \
                          zctor::wait(drive(&system))??; system.shutdown().wait() }";

/// Appends an enum, its state and its handlers.
fn zctor_actor(text: &mut String, attribute: &str, name: &str, derives: &str, shape: Shape) {
    let Shape {
        messages, types, ..
    } = shape;
    let [amount_type, text_type] = types.names();
    put!(text, "{}", types.declarations());
    put!(text, "{attribute}\npub enum {name} {{");
    for message in 0..messages {
        if is_ask(message) {
            put!(text, "#[reply(u64)]");
        }
        put!(
            text,
            "Message{message} {{ amount: {amount_type}, text: {text_type} }},"
        );
    }
    put!(text, "}}");
    put!(
        text,
        "#[derive({derives})]\npub struct Book {{ sum: u64, last: String }}"
    );
    put!(text, "#[handlers]\nimpl {name}Actor for Book {{");
    for message in 0..messages {
        put!(text, "{}", shape.method(message));
    }
    put!(text, "}}");
}

fn zctor(shape: Shape) -> String {
    let Shape {
        actors,
        messages,
        types,
        ..
    } = shape;
    let values = types.values().join(", ");
    let mut text = "#![allow(missing_docs)]\n".to_owned();
    for actor in 0..actors {
        put!(text, "pub mod actor{actor} {{");
        put!(text, "use zctor::prelude::*;");
        zctor_actor(&mut text, "#[actor]", "Account", "Default", shape);
        put!(
            text,
            "pub async fn drive(system: &System) -> zctor::Result<u64> {{"
        );
        put!(
            text,
            "let account = Account::spawn(system, Book::default());\nlet mut sum = 0;"
        );
        for message in 0..messages {
            if is_ask(message) {
                put!(text, "sum += account.message{message}({values}).await?;");
            } else {
                put!(text, "account.message{message}({values})?;");
            }
        }
        put!(text, "Ok(sum)\n}}\n}}");
    }
    put!(
        text,
        "pub async fn drive(system: &zctor::System) -> zctor::Result<u64> {{\nlet mut sum = 0;"
    );
    for actor in 0..actors {
        put!(text, "sum += actor{actor}::drive(system).await?;");
    }
    put!(text, "Ok(sum)\n}}");
    put!(text, "{ZCTOR_MAIN}");
    text
}

fn durable(shape: Shape) -> String {
    let Shape {
        actors,
        messages,
        types,
        ..
    } = shape;
    let values = types.values().join(", ");
    let mut text = "#![allow(missing_docs)]\n".to_owned();
    let attribute = "#[actor(durable, key = String)]";
    let derives = "Default, serde::Serialize, serde::Deserialize";
    for actor in 0..actors {
        // A store tells its kinds of actors apart by their names.
        let name = format!("Account{actor}");
        put!(text, "pub mod actor{actor} {{");
        put!(
            text,
            "use zctor::prelude::*;\nuse zctor_durable::prelude::*;"
        );
        zctor_actor(&mut text, attribute, &name, derives, shape);
        put!(
            text,
            "pub async fn drive(store: &Store) -> zctor::Result<u64> {{"
        );
        put!(
            text,
            "let accounts = {name}::durable(store, |_| Book::default()).await?;"
        );
        put!(text, "let account = accounts.get(\"a\");\nlet mut sum = 0;");
        for message in 0..messages {
            let add = if is_ask(message) { "sum += " } else { "" };
            put!(
                text,
                "{add}account.message{message}({values}).id(\"{message}\").await?;"
            );
        }
        put!(text, "Ok(sum)\n}}\n}}");
    }
    put!(
        text,
        "pub async fn drive(system: &zctor::System) -> zctor::Result<u64> {{"
    );
    put!(
        text,
        "let store = zctor_durable::Store::open(system, \"accounts.db\").await?;"
    );
    put!(text, "let mut sum = 0;");
    for actor in 0..actors {
        put!(text, "sum += actor{actor}::drive(&store).await?;");
    }
    put!(text, "Ok(sum)\n}}\n{ZCTOR_MAIN}");
    text
}

fn kameo(shape: Shape) -> String {
    let Shape {
        actors,
        messages,
        types,
        ..
    } = shape;
    let [amount, words] = types.values();
    let mut text = "#![allow(missing_docs)]\n".to_owned();
    for actor in 0..actors {
        put!(text, "pub mod actor{actor} {{");
        put!(text, "use kameo::prelude::*;");
        put!(text, "{}", types.declarations());
        put!(
            text,
            "#[derive(Actor, Default)]\npub struct Book {{ sum: u64, last: String }}"
        );
        put!(text, "#[messages]\nimpl Book {{");
        for message in 0..messages {
            put!(text, "#[message]\npub {}", shape.method(message));
        }
        put!(text, "}}");
        put!(
            text,
            "pub async fn drive() -> Result<u64, Box<dyn std::error::Error>> {{"
        );
        put!(
            text,
            "let account = Book::spawn(Book::default());\nlet mut sum = 0;"
        );
        for message in 0..messages {
            let fields = format!("amount: {amount}, text: {words}");
            if is_ask(message) {
                put!(
                    text,
                    "sum += account.ask(Message{message} {{ {fields} }}).await?;"
                );
            } else {
                put!(
                    text,
                    "account.tell(Message{message} {{ {fields} }}).await?;"
                );
            }
        }
        put!(text, "Ok(sum)\n}}\n}}");
    }
    finish(&mut text, actors);
    text
}

fn ractor(shape: Shape) -> String {
    let Shape {
        actors,
        messages,
        types,
        ..
    } = shape;
    let values = types.values().join(", ");
    let [amount_type, text_type] = types.names();
    let mut text = "#![allow(missing_docs)]\n".to_owned();
    for actor in 0..actors {
        put!(text, "pub mod actor{actor} {{");
        put!(
            text,
            "use ractor::{{Actor, ActorProcessingErr, ActorRef, RpcReplyPort, call, cast}};"
        );
        put!(text, "{}", types.declarations());
        put!(text, "pub enum Account {{");
        for message in 0..messages {
            let port = if is_ask(message) {
                ", RpcReplyPort<u64>"
            } else {
                ""
            };
            put!(text, "Message{message}({amount_type}, {text_type}{port}),");
        }
        put!(text, "}}");
        put!(text, "pub struct Book {{ sum: u64, last: String }}");
        put!(text, "pub struct Keeper;");
        put!(text, "impl Actor for Keeper {{");
        put!(
            text,
            "type Msg = Account;\ntype State = Book;\ntype Arguments = ();"
        );
        put!(
            text,
            "async fn pre_start(&self, _: ActorRef<Account>, (): ()) -> Result<Book, \
             ActorProcessingErr> {{ Ok(Book {{ sum: 0, last: String::new() }}) }}"
        );
        put!(
            text,
            "async fn handle(&self, _: ActorRef<Account>, message: Account, book: &mut Book) -> \
             Result<(), ActorProcessingErr> {{\nmatch message {{"
        );
        for message in 0..messages {
            let (port, send) = if is_ask(message) {
                (", reply", "reply.send(book.sum)?;")
            } else {
                ("", "")
            };
            let statements = shape.statements("book", message);
            put!(
                text,
                "Account::Message{message}(amount, text{port}) => {{ {statements} {send} }}"
            );
        }
        put!(text, "}}\nOk(())\n}}\n}}");
        put!(
            text,
            "pub async fn drive() -> Result<u64, Box<dyn std::error::Error>> {{"
        );
        put!(
            text,
            "let (account, _) = Actor::spawn(None, Keeper, ()).await?;\nlet mut sum = 0;"
        );
        for message in 0..messages {
            if is_ask(message) {
                put!(
                    text,
                    "sum += call!(account, Account::Message{message}, {values})?;"
                );
            } else {
                put!(
                    text,
                    "cast!(account, Account::Message{message}({values}))?;"
                );
            }
        }
        put!(text, "Ok(sum)\n}}\n}}");
    }
    finish(&mut text, actors);
    text
}

/// Appends a function that calls all actors, and runs it on tokio.
fn finish(text: &mut String, actors: usize) {
    put!(
        text,
        "pub async fn drive() -> Result<u64, Box<dyn std::error::Error>> {{\nlet mut sum = 0;"
    );
    for actor in 0..actors {
        put!(text, "sum += actor{actor}::drive().await?;");
    }
    put!(text, "Ok(sum)\n}}");
    put!(
        text,
        "pub fn main() -> Result<(), Box<dyn std::error::Error>> {{ \
         tokio::runtime::Runtime::new()?.block_on(drive())?; Ok(()) }}"
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edit_changes_one_line_of_each_program() {
        for program in PROGRAMS {
            let plain = Shape::plain(2, 2, Types::Standard);
            let own = Shape {
                types: Types::Own,
                ..plain
            };
            let awaiting = Shape {
                handlers: Handlers::Async,
                ..own
            };
            for shape in [plain, own, awaiting] {
                let before = (program.source)(shape);
                let after = edited(&before);
                let lines = before.lines().zip(after.lines());
                assert_eq!(lines.filter(|(old, new)| old != new).count(), 1);
            }
        }
    }
}
