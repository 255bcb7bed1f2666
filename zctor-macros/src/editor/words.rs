//! The valid words in our attributes, each with a line of documentation.

/// A word, and the words that may follow it.
pub(crate) struct Word {
    pub(crate) name: &'static str,
    pub(crate) says: &'static str,
    /// The valid words for its value: `overflow = wait`.
    pub(crate) values: &'static [Word],
    /// Its options, in parentheses: `backoff(min = "1s")`.
    pub(crate) options: &'static [Word],
    /// True if a value precedes the options: `reply(u8, deferred)`.
    pub(crate) behind: bool,
    /// True if its value is the name of a field.
    pub(crate) field: bool,
}

const fn word(name: &'static str, says: &'static str) -> Word {
    Word {
        name,
        says,
        values: &[],
        options: &[],
        behind: false,
        field: false,
    }
}

impl Word {
    const fn values(mut self, values: &'static [Word]) -> Word {
        self.values = values;
        self
    }

    const fn options(mut self, options: &'static [Word]) -> Word {
        self.options = options;
        self
    }

    const fn behind(mut self) -> Word {
        self.behind = true;
        self
    }

    const fn field(mut self) -> Word {
        self.field = true;
        self
    }
}

const MAILBOX: Word = word("mailbox", "The capacity of the mailbox: `mailbox = 1024`, or the path of a constant. Unbounded by default.").values(&[
    word("unbounded", "An unbounded mailbox, the default."),
    word("lock_free", "A mailbox with a lock-free queue: `lock_free`, or `lock_free(1024)`."),
]);
const OVERFLOW: Word = word(
    "overflow",
    "The policy for a message that finds the mailbox full.",
)
.values(&[
    word(
        "wait",
        "The sender waits while the mailbox is full (backpressure); the default of a bounded mailbox.",
    ),
    word("reject", "A full mailbox returns the message to the sender."),
    word(
        "drop_newest",
        "A full mailbox drops the new message, and counts it.",
    ),
    word(
        "drop_oldest",
        "A full mailbox drops the oldest message, and counts it.",
    ),
]);
const TIMEOUT: Word = word(
    "timeout",
    "The time limit of all asks without `#[timeout]`: `timeout = \"5s\"`.",
);
const THREAD: Word = word("thread", "The kind of thread that the actor runs on.").values(&[
    word(
        "shared",
        "The actor runs on the workers of its system, and its handlers must not block; the default.",
    ),
    word(
        "dedicated",
        "The actor runs on a thread of its own, which its handlers may block.",
    ),
    word("local", "Like `dedicated`, and the state need not be `Send`. Not for a supervisor."),
]);
const EFFECTS: &[Word] = &[
    word("crash", "The error crashes the actor; the default."),
    word(
        "resume",
        "The error is reported, and the actor continues with its state.",
    ),
];
const ON_ERROR: Word = word(
    "on_error",
    "The effect of an error that a handler's message does not declare.",
)
.values(EFFECTS);
const HANDLE: Word = word("handle", "Another name for the handle: `handle = Name`.");

/// The options of `#[actor(…)]`, without keywords, which cannot be completed.
pub(crate) const ACTOR: &[Word] = &[
    MAILBOX,
    OVERFLOW,
    TIMEOUT,
    THREAD,
    ON_ERROR,
    HANDLE,
    word(
        "double",
        "Generates a test double with scripted answers: `double`, or `double = Name`.",
    ),
    word(
        "key",
        "An actor for each key of this type, through zctor-keyed: `key = String`.",
    ),
    word(
        "idle",
        "With `key`: an actor stops after this time without a message: `idle = \"2m\"`.",
    ),
    word(
        "max_active",
        "With `key`: the most keys that have a state at the same time: `max_active = 10_000`.",
    ),
    word(
        "durable",
        "With `key`: the state, tells and timers are stored, through zctor-durable. Handling a message is a transaction.",
    ),
    word(
        "worker",
        "With `durable`: the messages are stored jobs, which have no key and run at the same time.",
    ),
    word(
        "appends",
        "With `durable`: the row types that handlers write with `ctx.append`: `appends(Step)`.",
    ),
    word(
        "unknown_fields",
        "With `durable`: `unknown_fields = keep` keeps the fields that a later release has added to a state.",
    ),
    word(
        "remote",
        "Other nodes can reach the actor, through zctor-cluster. Fields and replies are serde types.",
    ),
    word(
        "evolvable",
        "With `remote`: fields are sent with their names, so that old and new nodes understand each other.",
    ),
    word(
        "replicated",
        "The state is replicated by Raft, through zctor-raft. Variants are commands, unless they have `#[query]`.",
    ),
];

/// The options of `#[supervisor(…)]`.
pub(crate) const SUPERVISOR: &[Word] = &[
    word("strategy", "The children that are restarted when one has ended.").values(&[
        word("one_for_one", "Restarts only the child that has ended; the default."),
        word("one_for_all", "Stops all children and starts them again."),
        word("rest_for_one", "Restarts the child that has ended, and those that were declared after it."),
    ]),
    word("max_restarts", "The number of restarts within the time of `within`, by default 3. One more ends the supervisor.").values(&[
        word("unlimited", "With `backoff`: the supervisor never gives up."),
    ]),
    word("within", "The length of the sliding window in which restarts are counted: by default `\"60s\"`."),
    word("auto_shutdown", "The supervisor can end with its significant children.").values(&[
        word("never", "It ends only when it is stopped, or after too many restarts; the default."),
        word("any_significant", "It ends when a significant child has ended and is not restarted."),
        word("all_significant", "It ends when all significant children have ended and are not restarted."),
    ]),
    word("backoff", "Delays restarts, with a delay that doubles with each restart in a row: `backoff(min = \"200ms\", max = \"10s\")`.").options(&[
        word("min", "The first delay: by default `\"200ms\"`."),
        word("max", "The longest delay: by default `\"10s\"`."),
    ]),
    MAILBOX,
    OVERFLOW,
    TIMEOUT,
    THREAD,
    ON_ERROR,
    HANDLE,
];

/// The arguments of `#[handlers(…)]`, without keywords and the actor's enum.
pub(crate) const HANDLERS: &[Word] = &[word(
    "inspect",
    "Lets tools read the state: `inspect` by `Debug`, or `inspect = path` by a `fn(&State, &mut dyn fmt::Write) -> fmt::Result`.",
)];

/// Attributes of the language that variants often have.
pub(crate) const OTHERS: &[&str] = &["allow", "cfg", "cfg_attr", "deprecated", "doc", "expect"];

/// Our attributes of variants.
pub(crate) const MARKS: &[Word] = &[
    word("reply", "An ask: `#[reply(T)]`. Its handler returns a `T`, which the caller receives.")
        .options(&[
            word("error", "An ask that can fail: `error = E`. Its handler returns a `Result<T, E>`."),
            word("deferred", "Its handler gets a parameter `reply: Reply<T>` after the fields, to answer later or to pass on."),
        ])
        .behind(),
    word("timeout", "The time limit of this ask: `#[timeout(\"100ms\")]`."),
    word("breaker", "A circuit breaker for this ask.").options(&[
        word("failures", "The number of failures in a row that opens it: `failures = 5`."),
        word("calls", "Counts failures in a window of this many calls: `calls = 20`."),
        word("time", "Counts failures in a window of this time: `time = \"60s\"`."),
        word("minimum", "The number of calls that the window needs before the breaker opens: `minimum = 10`."),
        word("rate", "The share of failures in the window that opens it, in percent: `rate = 50`."),
        word("slow", "Calls that take this long are slow: `slow = \"2s\"`."),
        word("slow_rate", "The share of slow calls that opens it, in percent: `slow_rate = 100`."),
        word("recovery", "The time that it stays open, before it admits trial calls: `recovery = \"30s\"`."),
        word("successes", "The number of successful trial calls that closes it: `successes = 3`."),
        word("trials", "The number of trial calls at a time: `trials = 1`."),
        word("ignore", "A `fn(&AskError<E>) -> bool` that returns true for errors which do not count."),
        word("shared", "All actors of this enum in a system share one breaker."),
    ]),
    word("limit", "A rate limit for this message: `#[limit(100, per = \"1s\")]`.")
        .options(&[
            word("per", "The time for this number of messages: `per = \"1s\"`."),
            word("burst", "The number of messages at once after a quiet time. By default the whole number."),
            word("overflow", "The policy for a message without a permit.").values(&[
                word("reject", "The message is returned, and an ask fails with `Limited`; the default."),
                word("wait", "The method returns a lazy future that waits for a permit."),
            ]),
            word("shared", "All actors of this enum in a system share the permits."),
        ])
        .behind(),
    word("batch", "Its handler gets many messages at a time, as a `Batch`.").options(&[
        word("max", "The largest number of messages in a batch: by default 100."),
        word("within", "The longest time from the first message to the end of the batch: by default `\"10ms\"`."),
    ]),
    word("latest", "A new message replaces an older one that is still queued.").options(&[
        word("by", "The key: a message replaces only one with the same value of this field, `by = symbol`.").field(),
    ]),
    word("priority", "Handled before ordinary messages, and not subject to the mailbox's capacity and policy.").options(&[
        word("high", "The only priority besides the ordinary one."),
    ]),
    word("every", "A message without fields that the actor sends to itself with this period: `#[every(\"1s\")]`."),
    word("method", "Another name for its methods: `#[method(name)]`."),
    word("idempotent", "An ask that may be handled twice: its method returns an `IdempotentAsk`, which has `.retry(…)`."),
    word("internal", "A message that the actor sends to itself: the handle has no method for it."),
    word("part", "Its handler is in a separate trait of this name, for an `impl` in another file: `#[part(Channels)]`."),
    word("on_error", "The effect of an error that this message does not declare: `#[on_error(resume)]`.").options(EFFECTS),
    word("query", "An ask of a durable or replicated actor that reads the latest state, and writes nothing.").options(&[
        word("stale", "The local replica answers, also without a quorum. Its state may be behind."),
    ]),
    word("view", "A query of a durable actor whose reply, an `Option` or a `Vec` of rows, is kept in a table.").options(&[
        word("version", "Raise it when the handler changes, so that all rows are computed again: `version = 2`. The default is 1."),
    ]),
    word("tag", "The name of a variant for other nodes or in the store, to keep it after a rename: `#[tag(\"Add\")]`."),
    word("child", "A child of the supervisor: its first field is the enum of an actor or of another supervisor.").options(&[
        word("restart", "The condition for a restart.").values(&[
            word("permanent", "It is always restarted; the default."),
            word("transient", "It is restarted if it has crashed or was killed."),
            word("temporary", "It is never restarted, and removed when it has ended; the default of dynamic children."),
        ]),
        word("shutdown", "The time that it gets to stop before it is killed: `shutdown = \"5s\"`.").values(&[
            word("brutal", "It is killed at once."),
            word("infinity", "It may take any time; the default of supervisors."),
        ]),
        word("significant", "Its end can end the supervisor: see `auto_shutdown`."),
        word("dynamic", "It is not started with the supervisor, but by `start_…`, any number of times."),
        word("retry_start", "If its first start fails, the supervisor starts anyway, and restarts it as after a crash."),
        word("count", "Starts this many children, each with its index: `count = 4`."),
        word("mailbox", "The capacity of its mailbox: `mailbox = 64`, or the path of a constant. By default that of its enum."),
    ]),
];
