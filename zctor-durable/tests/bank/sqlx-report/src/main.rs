//! Prints the orders of the members of a club. sqlx refuses a column whose type does not fit its Rust type.

use sqlx::types::chrono::{DateTime, Utc};
use sqlx::{Connection, Executor, PgConnection};

type Line = (String, i64, i64, bool, DateTime<Utc>, String, DateTime<Utc>);

#[tokio::main(flavor = "current_thread")]
async fn main() -> sqlx::Result<()> {
    let url = std::env::args().nth(1).expect("usage: sqlx-report URL");
    let mut database = PgConnection::connect(&url).await?;
    let members = "CREATE TABLE members (email text PRIMARY KEY, name text NOT NULL);
        INSERT INTO members VALUES ('ann@example.org', 'Ann'), ('cy@example.org', 'Cy')";
    database.execute(members).await?;
    let report = sqlx::query_as(
        "SELECT m.name, o.key::bigint, o.seats, o.is_unpaid, o.placed, s.status, s.at
         FROM members m
         JOIN zctor.orders o ON o.customer = m.email
         JOIN zctor.order_steps s ON s.key = o.key
         WHERE o.event = $1 ORDER BY o.key, s.seq",
    );
    let lines: Vec<Line> = report.bind(1_i64).fetch_all(&mut database).await?;
    for (name, order, seats, is_unpaid, placed, step, at) in lines {
        assert!(placed <= at && (Utc::now() - placed).num_days() == 0);
        println!("{name} {order} {seats} {is_unpaid} {step}");
    }
    Ok(())
}
