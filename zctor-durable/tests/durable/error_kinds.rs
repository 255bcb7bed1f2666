//! Each cause of a failed call has its `ErrorKind`, wherever the key is, and keeps its variant of `AskError`.

use std::fmt::Debug;

use zctor::prelude::*;
use zctor_durable::ErrorKind;
use zctor_durable::prelude::*;

use crate::nodes::fleet::on_fleet;
use crate::notebook::{Notebook, NotebookState, Step, run};
use crate::rig::{on_both, on_file};
use crate::{MINUTE, SECOND};

#[track_caller]
fn kind<T, E: Debug>(result: Result<T, AskError<E>>) -> ErrorKind {
    ErrorKind::of(&result.err().expect("the call should fail"))
}

#[track_caller]
fn rejected<T>(result: Result<T, AskError>) -> ErrorKind {
    assert!(matches!(result, Err(AskError::Rejected { .. })));
    kind(result)
}

#[track_caller]
fn unavailable<T>(result: Result<T, AskError>) -> ErrorKind {
    assert!(matches!(result, Err(AskError::Unavailable { .. })));
    kind(result)
}

async fn check_causes(notebooks: &Durable<Notebook>, key: &str) {
    let notebook = notebooks.get(key);
    let long = "x".repeat(5_000);
    for (step, expected) in [
        (Step::Panic, ErrorKind::Panic),
        (Step::Fail, ErrorKind::HandlerFailed),
        (Step::WriteNan, ErrorKind::Unstorable),
        (Step::Pay(long.clone(), 1), ErrorKind::Unstorable),
    ] {
        assert_eq!(rejected(notebook.run(vec![step]).await), expected);
    }
    let slow = notebook.linger(Vec::new(), MINUTE).await;
    assert_eq!(rejected(slow), ErrorKind::HandlerFailed);

    notebook.append(1).id("a").await.unwrap();
    let reused = notebook.append(2).id("a").await;
    assert_eq!(rejected(reused), ErrorKind::ReusedId);
    assert_eq!(kind(notebook.decline(3).await), ErrorKind::Declared);

    let invalid = [
        kind(notebook.append(4).id(&*long).await),
        kind(notebooks.get(&long).append(5).await),
        kind(notebooks.get(&long).lines().await),
        kind(notebooks.watch(&long).lines().next().await.unwrap()),
        notebooks.inspect(&long).await.unwrap_err().kind(),
        notebooks.keys(Some(&long), 1).await.unwrap_err().kind(),
    ];
    assert_eq!(invalid, [ErrorKind::InvalidInput; 6]);
}

#[test]
fn causes_in_one_process_have_their_kinds() {
    on_both(async |rig| check_causes(&rig.start().await, "k").await);
}

#[test]
fn causes_on_this_node_and_on_another_have_their_kinds() {
    on_fleet(async |fleet| {
        let host = fleet.host("a").await;
        check_causes(&host.notebooks, "here").await;
        check_causes(&fleet.caller("web").await, "there").await;
    });
}

#[test]
fn failed_upgrade_on_another_node_is_unreadable_but_rollout_and_outage_are_unavailable() {
    on_fleet(async |fleet| {
        let newer = fleet.host_with("a", |builder| builder.version(2, |_, state| Ok(state)));
        run(&newer.await.notebooks, "k", &[Step::Write(1)]).await;
        fleet.shut_down("a").await;
        let _older = fleet.host("b").await;
        let notebooks = fleet.caller("web").await;
        let too_new = notebooks.get("k").lines().await;
        assert_eq!(unavailable(too_new), ErrorKind::Unavailable);

        fleet.shut_down("b").await;
        let _broken = fleet
            .host_with("c", |builder| builder.version(3, |_, _| Err("no".into())))
            .await;
        let unreadable = notebooks.get("k").lines().await;
        assert_eq!(unavailable(unreadable), ErrorKind::Unreadable);

        fleet.database.set_down(true);
        let call = notebooks.get("other").append(1).timeout(SECOND).await;
        assert_eq!(kind(call), ErrorKind::Unavailable);
        let error = notebooks.keys(None, 1).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Unavailable);
    });
}

#[test]
fn row_that_the_database_refuses_is_unstorable() {
    on_file(async |rig| {
        let notebooks = rig.start().await;
        let trigger =
            "CREATE TRIGGER no BEFORE INSERT ON zctor_states BEGIN SELECT RAISE(ABORT, 'no'); END";
        rig.sql().execute_batch(trigger).unwrap();
        let refused = notebooks.get("k").append(1).await;
        assert_eq!(unavailable(refused), ErrorKind::Unstorable);
    });
}

#[test]
fn wrong_url_and_second_start_are_errors_of_configuration() {
    on_file(async |rig| {
        let opened = Store::open(&rig.node.system(), "mysql://localhost/shop").await;
        assert_eq!(opened.unwrap_err().kind(), ErrorKind::Configuration);
        let (store, _first) = rig.start_with(|builder| builder).await;
        let second = Notebook::durable(&store, |_| NotebookState::default()).await;
        assert_eq!(second.unwrap_err().kind(), ErrorKind::Configuration);
    });
}

#[actor]
enum Front {
    #[reply(Vec<u32>, deferred)]
    Pass(Step),
}

struct FrontState(Durable<Notebook>);

#[handlers]
impl FrontActor for FrontState {
    fn pass(&mut self, step: Step, reply: Reply<Vec<u32>>) {
        self.0.get("k").run(vec![step]).forward(reply);
    }
}

#[test]
fn forwarded_call_keeps_its_kind() {
    on_file(async |rig| {
        let front = Front::spawn(&rig.node.system(), FrontState(rig.start().await));
        assert_eq!(kind(front.pass(Step::Panic).await), ErrorKind::Panic);
    });
}
