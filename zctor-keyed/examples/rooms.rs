//! A chat server with an actor for each WebSocket room.
//!
//! ```sh
//! cargo run -p zctor-keyed --example rooms -- 127.0.0.1:3000
//! websocat ws://127.0.0.1:3000/rooms/lobby
//! ```
//!
//! A room starts with its first member, and forgets its history two minutes after the last one has
//! left. On Ctrl-C or SIGTERM the server stops accepting connections, lets each room deliver its
//! queued lines, and then closes the sockets.

use std::collections::VecDeque;
use std::time::Duration;

use axum::Router;
use axum::extract::ws::{CloseFrame, Message, WebSocket, WebSocketUpgrade, close_code};
use axum::extract::{Path, State};
use axum::response::Response;
use axum::routing::get;
use tokio::net::TcpListener;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, oneshot, watch};
use zctor::prelude::*;
use zctor::supervising::Task;
use zctor_keyed::prelude::*;

/// The number of lines that a new member gets.
const HISTORY: usize = 50;

/// Clients choose the keys and the rate, so the number of rooms and each mailbox have a limit.
#[actor(key = String, idle = "2m", max_active = 10_000, mailbox = 64)]
enum Room {
    /// Returns the history and the later lines. The member leaves by dropping the sender of
    /// `presence`.
    #[reply((Vec<String>, broadcast::Receiver<String>))]
    Join {
        presence: oneshot::Receiver<()>,
    },
    Say {
        line: String,
    },
    #[internal]
    Left,
}

struct RoomState {
    history: VecDeque<String>,
    members: broadcast::Sender<String>,
}

impl RoomState {
    fn new() -> RoomState {
        RoomState {
            history: VecDeque::new(),
            members: broadcast::Sender::new(256),
        }
    }

    fn announce(&self, line: String) {
        // This fails only if the room is empty.
        let _ = self.members.send(line);
    }
}

#[handlers]
impl RoomActor for RoomState {
    fn join(
        &mut self,
        presence: oneshot::Receiver<()>,
        ctx: &mut Context<Room>,
    ) -> (Vec<String>, broadcast::Receiver<String>) {
        // An actor with a running pipe is not idle, so the room stays while its members are silent.
        let stay = ctx.pipe(presence, |_| Room::Left);
        // A stop must not wait for the members, who leave only when the room has closed.
        ctx.abort_at_stop(stay);
        let lines = self.members.subscribe();
        self.announce(format!("* a member has joined {}", ctx.key()));
        (self.history.iter().cloned().collect(), lines)
    }

    fn say(&mut self, line: String) {
        if self.history.len() == HISTORY {
            self.history.pop_front();
        }
        self.history.push_back(line.clone());
        self.announce(line);
    }

    fn left(&mut self) {
        self.announce("* a member has left".to_owned());
    }

    fn on_stop(&mut self) {
        self.announce("* the room is closing".to_owned());
    }
}

#[derive(Clone)]
struct App {
    rooms: Keyed<Room>,
    /// Each open socket subscribes to this, because axum's graceful shutdown does not wait for WebSockets.
    sockets: watch::Sender<()>,
}

async fn enter(
    State(app): State<App>,
    Path(name): Path<String>,
    upgrade: WebSocketUpgrade,
) -> Response {
    let upgrade = upgrade.max_message_size(4096).max_frame_size(4096);
    let open = app.sockets.subscribe();
    upgrade.on_upgrade(async move |mut socket| {
        let ended = chat(&mut socket, app.rooms.get(name)).await;
        let code = ended.unwrap_or_else(|error| {
            eprintln!("a connection has failed: {error}");
            close_code::AGAIN
        });
        let reason = "".into();
        let close = Message::Close(Some(CloseFrame { code, reason }));
        // The client may be gone already. If not, its answer shows that it has read everything.
        let _ = socket.send(close).await;
        let answer = async { while let Some(Ok(_)) = socket.recv().await {} };
        let _ = tokio::time::timeout(Duration::from_secs(5), answer).await;
        drop(open);
    })
}

/// Passes lines between a socket and its room, and returns the code for closing the socket.
async fn chat(socket: &mut WebSocket, room: RoomHandle) -> zctor::Result<u16> {
    let (_present, presence) = oneshot::channel();
    let (history, mut lines) = room.join(presence).await?;
    for line in history {
        socket.send(Message::text(line)).await?;
    }
    loop {
        tokio::select! {
            // Deliver first, so that a fast writer does not fall behind its own lines.
            biased;
            line = lines.recv() => match line {
                Ok(line) => socket.send(Message::text(line)).await?,
                Err(RecvError::Closed) => return Ok(close_code::AWAY),
                Err(RecvError::Lagged(_)) => return Ok(close_code::AGAIN),
            },
            message = socket.recv() => match message.transpose()? {
                // A full mailbox makes this socket wait. After a refusal at the shutdown, the
                // member still gets the room's last lines.
                Some(Message::Text(line)) => {
                    if let Err(error) = room.say(line.to_string()).await {
                        socket.send(Message::text(format!("* {error}"))).await?;
                    }
                }
                Some(Message::Close(_)) | None => return Ok(close_code::NORMAL),
                Some(_) => {}
            },
        }
    }
}

#[supervisor]
enum Server {
    #[child(shutdown = "5s")]
    Http(Task),
}

struct ServerState {
    address: String,
    app: App,
}

impl ServerChildren for ServerState {
    fn http(&mut self, _: &ServerHandle) -> Child<Task> {
        let routes = Router::new().route("/rooms/{name}", get(enter));
        let (address, routes) = (self.address.clone(), routes.with_state(self.app.clone()));
        Task::child(|stop| async move {
            let listener = TcpListener::bind(address).await?;
            println!("listening on ws://{}", listener.local_addr()?);
            Ok(axum::serve(listener, routes)
                .with_graceful_shutdown(stop)
                .await?)
        })
    }
}

/// Runs the server until a signal stops it.
pub async fn serve(address: &str) -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let rooms = Room::keyed(&system, |_name| RoomState::new());
    let sockets = watch::Sender::new(());
    // A clone of `rooms` stays here, because the rooms would stop with its last one.
    let app = App {
        rooms: rooms.clone(),
        sockets: sockets.clone(),
    };
    let address = address.to_owned();
    let server = Server::start(&system, ServerState { address, app }).await?;
    // The rooms stop after the web server. Each drops its channel, which closes the sockets of its members.
    let stopped = system.shutdown_on_signal(&server).await;
    let _ = tokio::time::timeout(Duration::from_secs(10), sockets.closed()).await;
    stopped
}

#[tokio::main]
async fn main() -> zctor::Result<()> {
    let address = std::env::args().nth(1);
    serve(address.as_deref().unwrap_or("127.0.0.1:3000")).await
}
