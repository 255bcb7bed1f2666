use zctor_durable::Row;

struct Money;

#[derive(Row)]
#[row(table = "sales", index(price))]
struct WithoutSerde { price: Money, at: Option<std::time::Instant> }

#[derive(Row)]
#[row(table = "notes")]
struct Borrowed { text: &'static str }

#[derive(Row)]
#[row(table = "orders", index(custmer, placed), index(key))]
#[row(index(placed), index(placed), index(customer, customer))]
#[row(index(placed desc), indx(placed), unique(customer))]
struct Indexes {
    #[row(index)]
    customer: String,
    placed: u64,
}

#[derive(Row)]
struct OrderStep { key: u8, xmin: u8, größe: u8 }

#[derive(Row)]
#[row(table = orders)]
struct Unquoted {}

#[derive(Row)]
#[row(table = "shop.Orders")]
struct Qualified {}

#[derive(Row)]
#[row(table = "zctor_orders")]
struct Reserved {}

#[derive(Row)]
#[row(table = "the_orders_that_were_placed_but_have_not_been_paid_within_an_hour")]
struct Long {}

#[derive(Row)]
#[row(table = "wide", index(a, b, c, d, e, f, g, h, i))]
struct Wide { a: u8, b: u8, c: u8, d: u8, e: u8, f: u8, g: u8, h: u8, i: u8 }

#[derive(Row)]
#[row(table = "events")]
enum Event { Paid }

#[derive(Row)]
#[row(table = "values")]
struct Generic<'a, T> { value: &'a T }

// Uses cause no further errors.
#[zctor::actor(durable, key = u8, appends(WithoutSerde, Borrowed, OrderStep, Event))]
enum Shop { Open }

#[derive(Row)]
#[row(table = "guesses", index("a", "b"), index = (b, a), index = [b desc], table)]
struct Guesses { a: u8, b: u8 }

fn main() {
    let _ = Indexes::BY_CUSTMER_PLACED;
    let _ = (Indexes::BY_CUSTOMER_PLACED, Indexes::BY_CUSTOMER);
    let _ = (Guesses::BY_A_B, Guesses::BY_B_A, Guesses::BY_B);
}
