use zctor::prelude::*;
use zctor_durable::prelude::*;

struct Money;
struct Receipt;
struct Overdrawn;
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Id;

#[actor(durable, key = u8)]
enum Wallet {
    Deposit(Money),
    #[reply(Receipt, error = Overdrawn)]
    Withdraw,
    #[internal]
    Notify { whom: CartHandle },
}

#[actor(durable, key = Id)]
enum Order { Pay }

#[actor(durable, key = u8)]
enum Cart { Clear }

struct CartState;

#[handlers]
impl CartActor for CartState {
    fn clear(&mut self) {}
}

fn start(store: &Store) {
    let _ = Cart::durable(store, |_| CartState);
}

fn main() {}
