//! Drives the example `rooms`, in a separate process, with WebSocket clients.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use futures_util::{SinkExt, StreamExt};
use tokio::net::TcpStream;
use tokio::runtime::Runtime;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use crate::support::{child_process, within};

#[path = "../../examples/rooms.rs"]
#[allow(dead_code, reason = "the test does not call `main`")]
mod example;

type Client = WebSocketStream<MaybeTlsStream<TcpStream>>;

/// Kills the server if the test fails.
struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

async fn expect(client: &mut Client, lines: &[&str]) {
    for line in lines {
        assert_eq!(client.next().await.unwrap().unwrap(), Message::text(*line));
    }
}

#[test]
fn members_of_a_room_chat_until_sigterm_closes_it_in_order() {
    within(10, || {
        let runtime = Runtime::new().unwrap();
        let mut command =
            child_process(|| runtime.block_on(example::serve("127.0.0.1:0")).unwrap());
        let mut server = Server(command.stdout(Stdio::piped()).spawn().unwrap());
        let mut output = BufReader::new(server.0.stdout.take().unwrap()).lines();
        let address =
            output.find_map(|line| Some(line.ok()?.split_once("listening on ")?.1.to_owned()));
        let address = address.expect("the server prints its address");
        let enter = async |room| {
            connect_async(format!("{address}/rooms/{room}"))
                .await
                .unwrap()
                .0
        };

        runtime.block_on(async {
            let joined = "* a member has joined lobby";
            let mut ada = enter("lobby").await;
            ada.send(Message::text("hello")).await.unwrap();
            expect(&mut ada, &[joined, "hello"]).await;

            let mut bob = enter("lobby").await;
            expect(&mut bob, &["hello", joined]).await;
            let mut chen = enter("%E5%A4%A7%E5%8E%85").await;
            expect(&mut chen, &["* a member has joined 大厅"]).await;

            bob.send(Message::text("bye")).await.unwrap();
            expect(&mut bob, &["bye"]).await;
            bob.close(None).await.unwrap();
            while let Some(Ok(_)) = bob.next().await {}
            expect(&mut ada, &[joined, "bye", "* a member has left"]).await;

            let kill = format!("kill -TERM {}", server.0.id());
            assert!(
                Command::new("sh")
                    .args(["-c", &kill])
                    .status()
                    .unwrap()
                    .success()
            );
            for mut client in [ada, chen] {
                expect(&mut client, &["* the room is closing"]).await;
                let Message::Close(Some(frame)) = client.next().await.unwrap().unwrap() else {
                    panic!("the socket is not closed in order");
                };
                assert_eq!(frame.code, CloseCode::Away);
            }
        });
        assert!(server.0.wait().unwrap().success());
    });
}
