use zctor::prelude::*;

struct Money(i64);

#[actor(remote)]
enum Account {
    Deposit { note: String, amount: Money },
    #[internal]
    Interest(Money),
}

struct Balance(i64);

#[handlers]
impl AccountActor for Balance {
    fn deposit(&mut self, _note: String, amount: Money) {
        self.0 += amount.0;
    }
    fn interest(&mut self, amount: Money) {
        self.0 += amount.0;
    }
}

fn is_remote<P: zctor_cluster::Remote>() {}
const _: fn() = is_remote::<Account>;

fn main() {}
