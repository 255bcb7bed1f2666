//! A backlog on real threads that do not keep up. A simulation has no such thing.

use std::sync::Arc;

use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::SECOND;
use crate::notebook::{Notebook, NotebookState, Step, World, lines, run};
use crate::rig::Folder;

#[tokio::test]
async fn backlog_does_not_flood_a_busy_executor() {
    let (system, folder) = (System::on_tokio().unwrap(), Folder::new());
    let store = Store::open(&system, folder.0.join("actors.db"))
        .await
        .unwrap();
    let notebooks = Notebook::durable_builder().resource(Arc::<World>::default());
    let notebooks = notebooks
        .build(&store, |_| NotebookState::default())
        .await
        .unwrap();
    let (keys, bytes) = (3_000, 0);
    run(&notebooks, "sender", &[Step::Broadcast { keys, bytes }]).await;

    // The actors have only this thread.
    let active = || {
        let text = format!("{notebooks:?}");
        text.split(' ').nth(1).unwrap().parse::<u32>().unwrap()
    };
    let before = active();
    std::thread::sleep(2 * SECOND);
    assert!(active() - before <= 512, "{notebooks:?}");

    while lines(&notebooks, "2999").await.is_empty() {}
    system.shutdown().await.unwrap();
}
