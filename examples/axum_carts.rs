//! A web service with an actor for each customer. Axum and the actors share tokio's threads.
//!
//! ```sh
//! cargo run --example axum_carts --features signals -- 127.0.0.1:3000
//! curl -X POST http://127.0.0.1:3000/carts/ada/tea
//! curl http://127.0.0.1:3000/carts/ada
//! ```
//!
//! On Ctrl-C or SIGTERM it finishes the open requests, and then stops the actors.
//!
//! The map in `Shop` keeps this example to one crate, but never frees a cart or replaces one that
//! has crashed. In your service use the crate `zctor-keyed`, which does both: see `docs/actors/keyed.md`.

use std::collections::HashMap;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use tokio::net::TcpListener;
use zctor::prelude::*;
use zctor::supervising::Task;

/// The cart of one customer. It handles one message at a time, so its state needs no lock.
#[actor(timeout = "2s")]
enum Cart {
    /// Adds an item, and returns the number of items.
    #[reply(usize)]
    Add { item: String },
    #[reply(Vec<String>)]
    Items,
}

struct CartState {
    customer: String,
    items: Vec<String>,
}

#[handlers]
impl CartActor for CartState {
    fn add(&mut self, item: String) -> usize {
        self.items.push(item);
        self.items.len()
    }

    fn items(&self) -> Vec<String> {
        self.items.clone()
    }

    fn on_stop(&mut self) {
        println!(
            "the cart of {:?} had {} items",
            self.customer,
            self.items.len()
        );
    }
}

/// Finds the cart of a customer, and starts one at the first request.
#[actor(timeout = "2s")]
enum Shop {
    #[reply(CartHandle)]
    CartOf { customer: String },
}

#[derive(Default)]
struct ShopState {
    carts: HashMap<String, CartHandle>,
}

#[handlers]
impl ShopActor for ShopState {
    fn cart_of(&mut self, customer: String, ctx: &mut Context<Shop>) -> CartHandle {
        let cart = self.carts.entry(customer).or_insert_with_key(|customer| {
            let (customer, items) = (customer.clone(), Vec::new());
            Cart::spawn(&ctx.system(), CartState { customer, items })
        });
        cart.clone()
    }
}

type Response = Result<String, StatusCode>;

fn status(error: AskError) -> StatusCode {
    eprintln!("{error}");
    StatusCode::from_u16(error.http_status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

async fn add(
    State(shop): State<ShopHandle>,
    Path((customer, item)): Path<(String, String)>,
) -> Response {
    let cart = shop.cart_of(customer).await.map_err(status)?;
    Ok(format!("{}\n", cart.add(item).await.map_err(status)?))
}

async fn items(State(shop): State<ShopHandle>, Path(customer): Path<String>) -> Response {
    let cart = shop.cart_of(customer).await.map_err(status)?;
    Ok(format!("{:?}\n", cart.items().await.map_err(status)?))
}

/// The web server is the last child, so it stops first.
#[supervisor]
enum App {
    #[child]
    Shop(Shop),
    #[child(shutdown = "5s")]
    Http(Task),
}

struct AppState {
    address: String,
}

impl AppChildren for AppState {
    fn shop(&mut self, _: &AppHandle) -> Child<Shop> {
        Shop::child(ShopState::default())
    }

    fn http(&mut self, app: &AppHandle) -> Child<Task> {
        let routes = Router::new()
            .route("/carts/{customer}", get(items))
            .route("/carts/{customer}/{item}", post(add))
            .with_state(app.shop());
        let address = self.address.clone();
        Task::child(|stop| async move {
            let listener = TcpListener::bind(address).await?;
            println!("listening on http://{}", listener.local_addr()?);
            Ok(axum::serve(listener, routes)
                .with_graceful_shutdown(stop)
                .await?)
        })
    }
}

#[tokio::main]
async fn main() -> zctor::Result<()> {
    let address = std::env::args().nth(1);
    let address = address.unwrap_or_else(|| "127.0.0.1:3000".to_owned());
    let system = System::on_tokio()?;
    let app = App::start(&system, AppState { address }).await?;
    system.shutdown_on_signal(&app).await
}
