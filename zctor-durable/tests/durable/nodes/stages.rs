//! Plain actors that call durable keys while their node shuts down.

use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::fleet::{Fleet, Host, on_fleet};
use crate::MS;
use crate::notebook::Notebook;
use crate::notebook::Step::Write;
use crate::notebook::lines;

#[actor]
enum Stage {
    Line(u32),
}

/// Writes each line to all of its keys. Its `on_stop` asks for one more, and tells another.
struct StageState(Durable<Notebook>, Vec<String>);

#[handlers]
impl StageActor for StageState {
    async fn line(&mut self, line: u32, ctx: &mut Context<Stage>) -> zctor::Result<()> {
        ctx.system().sleep(20 * MS).await;
        for key in &self.1 {
            self.0.get(key.as_str()).run(vec![Write(line)]).await?;
        }
        Ok(())
    }

    async fn on_stop(&mut self, ctx: &mut Context<Stage>) -> zctor::Result<()> {
        self.line(10, ctx).await?;
        for key in &self.1 {
            let notebook = self.0.get(key.as_str());
            notebook.tell(Notebook::Append { line: 11 })?;
        }
        Ok(())
    }
}

async fn shut_down_with_backlog(fleet: &Fleet, host: &Host, keys: &[String]) {
    let state = StageState(host.notebooks.clone(), keys.to_vec());
    let stage = Stage::spawn(&host.node.system(), state);
    (0..10).try_for_each(|line| stage.line(line)).unwrap();
    fleet.shut_down(host.node.name()).await;
}

#[test]
fn backlog_and_on_stop_of_a_stage_reach_a_key_of_the_only_node() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        shut_down_with_backlog(&fleet, &a, &["k".to_owned()]).await;
        let a = fleet.host("a").await;
        assert_eq!(lines(&a.notebooks, "k").await, Vec::from_iter(0..12));
    });
}

#[test]
fn backlog_and_on_stop_of_a_stage_reach_keys_that_move_and_keys_that_stay() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let keys = [a.keys::<1>().await, b.keys().await].concat();
        shut_down_with_backlog(&fleet, &a, &keys).await;
        for key in &keys {
            assert_eq!(lines(&b.notebooks, key).await, Vec::from_iter(0..12));
        }
    });
}
