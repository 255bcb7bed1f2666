//! Runs the lines of its input in transactions of sqlx, and answers each with `ok` or the error.
//!
//! A line is `commit`, `rollback`, or a statement. A statement may end with a tab and its parameter in hexadecimal.

use sqlx::{AssertSqlSafe, Connection, PgConnection};

#[tokio::main(flavor = "current_thread")]
async fn main() -> sqlx::Result<()> {
    let url = std::env::args().nth(1).expect("usage: sqlx-session URL");
    let mut database = PgConnection::connect(&url).await?;
    let mut lines = std::io::stdin().lines();
    loop {
        let mut transaction = database.begin().await?;
        let end = loop {
            let Some(line) = lines.next().transpose()? else {
                return Ok(());
            };
            let query = match line.split_once('\t') {
                None if line == "commit" => break transaction.commit().await,
                None if line == "rollback" => break transaction.rollback().await,
                None => sqlx::query(AssertSqlSafe(line.as_str())),
                Some((sql, hex)) => sqlx::query(AssertSqlSafe(sql)).bind(bytes(hex)),
            };
            answer(query.execute(&mut *transaction).await.map(drop));
        };
        answer(end);
    }
}

fn bytes(hex: &str) -> Vec<u8> {
    let byte = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal");
    (0..hex.len()).step_by(2).map(byte).collect()
}

fn answer(result: sqlx::Result<()>) {
    match result {
        Ok(()) => println!("ok"),
        Err(error) => println!("{error}"),
    }
}
