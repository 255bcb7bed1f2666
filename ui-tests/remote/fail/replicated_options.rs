use zctor::prelude::*;

#[actor(replicated = 3, thread = dedicated, mailbox = 8, overflow = drop_oldest)]
enum Ledger {
    #[batch]
    Note(u8),
    #[latest]
    Rate(u8),
    #[priority(high)]
    Freeze,
    #[every("1s")]
    Tick,
    #[internal]
    Done,
    #[reply(u8, deferred)]
    Watch,
    #[query]
    Balance,
    #[query(local)]
    #[reply(u8)]
    Guess,
}

#[actor]
enum Local {
    #[query]
    #[reply(u8)]
    Get,
}

#[supervisor(replicated)]
enum Bank {
    #[child]
    Desk(Local),
}

fn main() {}
