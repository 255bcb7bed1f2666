//! An attached stream has its own task, so it makes progress while its actor is in a handler.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::task::Poll;

use futures_util::{Stream, StreamExt, stream};
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
use tokio::sync::{Mutex, mpsc, oneshot};

use crate::scripted::{
    MS, NOW, SECOND, Scene, Stage, StageHandle, act, items, note, simulate, simulate_seeds, step,
};

fn reader(scene: &Scene, messages: impl Stream<Item = Stage> + Send + 'static) -> StageHandle {
    let stage = scene.stage(scene.script("reader"));
    let attach = act(|ctx| _ = ctx.attach(messages, |it| it));
    stage.act(attach).unwrap();
    stage
}

/// Returns a connection that answers requests only while its stream is polled. The stream yields nothing.
fn driven() -> (
    mpsc::UnboundedSender<oneshot::Sender<()>>,
    impl Stream<Item = Stage>,
) {
    let (requests, incoming) = mpsc::unbounded_channel::<oneshot::Sender<()>>();
    let answer = async |caller: oneshot::Sender<()>| caller.send(()).err().map(|()| note("left"));
    (requests, items(incoming).filter_map(answer))
}

#[test]
fn handler_writes_more_to_an_echo_than_its_buffer_holds() {
    simulate(async |scene| {
        let (mut near, far) = duplex(1_000);
        let chunks = stream::unfold(far, async |mut far| {
            let length = far.read(&mut [0; 1_000]).await.unwrap();
            (length > 0).then(|| (note("chunk"), far))
        });
        let write = step(async move { Ok(near.write_all(&[0; 14_000]).await?) });
        reader(&scene, chunks).ask(write).await.unwrap();
        scene.system.sleep(MS).await;
        assert_eq!(scene.count("chunk"), 14);
    });
}

#[test]
fn handler_gets_its_response_over_a_connection_that_the_stream_drives() {
    simulate(async |scene| {
        let ((requests, connection), (caller, response)) = (driven(), oneshot::channel());
        let request = step(async move {
            requests.send(caller).unwrap();
            Ok(response.await?)
        });
        reader(&scene, connection).ask(request).await.unwrap();
    });
}

#[test]
fn stream_answers_a_ping_during_a_long_handler() {
    simulate(async |scene| {
        let ((pings, connection), (ping, pong)) = (driven(), oneshot::channel());
        let stage = reader(&scene, connection);
        stage.run(scene.work(5 * SECOND, "long")).unwrap();
        scene.system.sleep(MS).await;
        pings.send(ping).unwrap();
        pong.await.unwrap();
        assert_eq!(scene.elapsed(), MS);
    });
}

#[test]
fn handler_gets_a_lock_that_the_stream_holds_across_an_await() {
    simulate(async |scene| {
        let (lock, system) = (Arc::new(Mutex::new(())), scene.system.clone());
        let held = Arc::clone(&lock).lock_owned().await;
        let query = stream::once(async move {
            system.sleep(10 * MS).await;
            drop(held);
            note("row")
        });
        let take = step(async move {
            drop(lock.lock().await);
            Ok(())
        });
        reader(&scene, query).ask(take).await.unwrap();
        assert_eq!(scene.elapsed(), 10 * MS);
    });
}

#[test]
fn request_in_a_stream_does_not_time_out_because_of_a_handler() {
    simulate(async |scene| {
        let inner = scene.clone();
        let request = stream::once(async move {
            let steps = async {
                for _ in 0..3 {
                    inner.system.sleep(10 * MS).await;
                }
            };
            inner.system.timeout(SECOND, steps).await.unwrap();
            note("response")
        });
        let stage = reader(&scene, request);
        stage.ask(scene.work(2 * SECOND, "long")).await.unwrap();
        scene.system.sleep(MS).await;
        assert_eq!(scene.lines(), ["long", "response"]);
    });
}

#[test]
fn fetching_and_handling_overlap() {
    simulate(async |scene| {
        let (system, inner) = (scene.system.clone(), scene.clone());
        let fetched = stream::iter(0..20).then(move |_| system.sleep(10 * MS));
        reader(
            &scene,
            fetched.map(move |()| Stage::Run(inner.work(10 * MS, "item"))),
        );
        scene.system.sleep(SECOND).await;
        assert_eq!(scene.times("item")[19], 210 * MS);
    });
}

#[test]
fn slow_handler_with_latest_begins_with_a_fresh_item() {
    simulate_seeds(2, async |scene| {
        let ((readings, mut incoming), inner) = (mpsc::channel(8), scene.clone());
        let handle = move |taken_at| {
            let scene = inner.clone();
            Stage::Newest(step(async move {
                let is_fresh = scene.elapsed() - taken_at <= 2 * MS;
                scene.say(if is_fresh { "fresh" } else { "stale" });
                scene.system.sleep(101 * MS).await;
                Ok(())
            }))
        };
        let incoming = stream::poll_fn(move |cx| incoming.poll_recv(cx));
        reader(&scene, incoming.map(handle));
        while scene.elapsed() < 3 * SECOND {
            readings.send(scene.elapsed()).await.unwrap();
            scene.system.sleep(2 * MS).await;
        }
        assert_eq!((scene.count("fresh"), scene.count("stale")), (30, 0));
    });
}

#[test]
fn later_item_overtakes_one_that_ready_holds_and_releases_it() {
    simulate(async |scene| {
        let held = Stage::Held(act(|ctx| ctx.send(note("released")).unwrap()));
        reader(&scene, stream::iter([held, Stage::Permit(1)]));
        scene.system.sleep(SECOND).await;
        assert_eq!(scene.times("released"), [NOW]);
    });
}

#[test]
fn ask_in_a_stream_is_no_wait_of_its_actor() {
    simulate(async |scene| {
        let [stage, other] = ["stage", "other"].map(|it| scene.stage(scene.script(it)));
        let back = stage.ask(scene.work(MS, "asked back"));
        let forth = other.ask(step(async { Ok(back.await?) }));
        let own = stage.ask(scene.work(MS, "asked itself"));
        let asks = stream::iter([forth, own]).then(IntoFuture::into_future);
        let attach = act(|ctx| _ = ctx.attach(asks, |it| note(&format!("{it:?}"))));
        stage.act(attach).unwrap();
        scene.system.sleep(SECOND).await;
        let counts = ["asked back", "asked itself", "Ok(())"].map(|it| scene.count(it));
        assert_eq!(counts, [1, 1, 2]);
    });
}

#[test]
fn item_of_one_stream_polls_no_other() {
    simulate_seeds(1, async |scene| {
        let ((lines, incoming), polls) = (mpsc::unbounded_channel(), Arc::new(AtomicUsize::new(0)));
        let (stage, counter) = (
            reader(&scene, items(incoming).map(note)),
            Arc::clone(&polls),
        );
        let idle = move |_: &mut std::task::Context<'_>| {
            counter.fetch_add(1, SeqCst);
            Poll::Pending
        };
        let attach = act(move |ctx| {
            (0..1_000).for_each(|_| _ = ctx.attach(stream::poll_fn(idle.clone()), note));
        });
        stage.act(attach).unwrap();
        scene.system.sleep(SECOND).await;
        assert_eq!(polls.load(SeqCst), 1_000);
        for _ in 0..100 {
            lines.send("line").unwrap();
            scene.system.sleep(MS).await;
        }
        assert_eq!((scene.count("line"), polls.load(SeqCst)), (100, 1_000));
    });
}
