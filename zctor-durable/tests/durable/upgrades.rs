//! Two versions of a program on one store.

mod secrets;
mod starts;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::serde_json::json;

use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell};
use crate::rig::{Rig, fails_with, on_both};
use crate::{HOUR, SECOND};

/// An earlier `Notebook`, with another name, and without most of its messages and fields.
#[actor(durable, key = String)]
#[tag("Notebook")]
enum Pad {
    #[reply(Vec<u32>)]
    Forward {
        to: String,
    },
    Append {
        line: u32,
    },
}

#[derive(Default, Serialize, Deserialize)]
struct PadState {
    lines: Vec<u32>,
}

#[handlers]
impl PadActor for PadState {
    fn forward(&mut self, to: String, ctx: &mut Context<Pad>) -> Vec<u32> {
        ctx.tell(to, Pad::Append { line: 7 });
        self.lines.clone()
    }

    fn append(&mut self, line: u32) {
        self.lines.push(line);
    }
}

async fn downgrade(rig: &Rig) -> (Store, Durable<Pad>) {
    rig.stop().await;
    let store = rig.open().await;
    let pads = Pad::durable(&store, |_| PadState::default()).await.unwrap();
    (store, pads)
}

#[test]
fn unknown_field_fails_only_its_key_and_is_kept() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        run(&notebooks, "a", &[Write(1), Grow(1)]).await;
        run(&notebooks, "b", &[Write(2)]).await;
        let (_, pads) = downgrade(&rig).await;
        fails_with(
            pads.get("a").append(9).await,
            &[r#"Notebook["a"]"#, "padding"],
        );
        assert_eq!(pads.get("b").forward("a".to_owned()).await.unwrap(), [2]);
        assert_eq!(rig.problems().await, ["stored rows cannot be read"]);
        let cause = rig.report().await.problems.remove(0).1.cause.unwrap();
        assert!(
            cause.contains("`Notebook`") && cause.contains("padding"),
            "{cause}"
        );
        let notebooks = rig.restart().await;
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "a").await, [1, 7]);
    });
}

#[test]
fn unreadable_tell_waits_in_its_place_for_a_newer_version() {
    on_both(async |rig| {
        rig.world.set_broken(true);
        run(
            &rig.start().await,
            "a",
            &[tell("to", &[Write(1), FailIfBroken])],
        )
        .await;
        let (store, pads) = downgrade(&rig).await;
        pads.get("a").forward("to".to_owned()).await.unwrap();
        pads.get("b").forward("to".to_owned()).await.unwrap();
        rig.sleep(HOUR).await;
        assert_eq!(rig.problems().await, ["stored rows cannot be read"]);
        assert!(store.dead_letters(None, 1).await.unwrap().is_empty());
        rig.world.set_broken(false);
        let notebooks = rig.restart().await;
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "to").await, [7, 1, 7]);
    });
}

#[test]
fn older_row_is_upgraded_by_a_command_and_then_refused_by_the_older_program() {
    on_both(async |rig| {
        let notebooks = rig.start().await;
        for (key, line) in [("read", 1), ("written", 2), ("bad", 3)] {
            run(&notebooks, key, &[Write(line)]).await;
        }
        rig.stop().await;
        let started = rig.start_with(|builder| {
            builder.version(2, |from, old| match old["lines"][0].as_u64().unwrap() {
                3 => Err(std::io::Error::other("no rule for 3").into()),
                line => Ok(json!({ "lines": [from, 10 * line] })),
            })
        });
        let (_, notebooks) = started.await;
        assert_eq!(lines(&notebooks, "read").await, [1, 10]);
        notebooks
            .get("written")
            .run(vec![Write(9), Fail])
            .await
            .unwrap_err();
        assert_eq!(run(&notebooks, "written", &[]).await, [1, 20]);
        fails_with(
            notebooks.get("bad").append(9).await,
            &[r#"Notebook["bad"]"#, "no rule for 3"],
        );

        let notebooks = rig.restart().await;
        assert_eq!(lines(&notebooks, "read").await, [1]);
        assert_eq!(lines(&notebooks, "bad").await, [3]);
        fails_with(
            notebooks.get("written").append(9).await,
            &["version 2", "newer program"],
        );
    });
}
