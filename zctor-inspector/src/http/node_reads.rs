//! Answers the requests of other nodes.

use std::rc::Rc;
use std::sync::Arc;

use tokio::sync::{Semaphore, mpsc};
use tokio::task::spawn_local;

use super::routes::route_for_node;
use super::server::Server;
use crate::nodes::{READS, Read};

pub(crate) async fn answer_nodes(mut reads: mpsc::Receiver<Read>, server: Rc<Server>) {
    let places = Arc::new(Semaphore::new(READS));
    while let Ok(permit) = Arc::clone(&places).acquire_owned().await
        && let Some(Read { target, reply }) = reads.recv().await
    {
        let server = Rc::clone(&server);
        spawn_local(async move {
            let answer = route_for_node(&server, &target).await;
            let (head, body) = answer
                .unwrap_or_else(|refusal| refusal.response())
                .into_parts();
            reply(match String::from_utf8(Vec::from(body.parts).concat()) {
                Ok(json) => Ok((head.status.as_u16(), json)),
                Err(error) => Err(error.to_string()),
            });
            drop(permit);
        });
    }
}
