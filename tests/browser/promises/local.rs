//! Local actors with the values and promises of JavaScript.

use std::cell::RefCell;
use std::rc::Rc;

use futures_util::{StreamExt, stream};
use wasm_bindgen_test::wasm_bindgen_test;
use zctor::prelude::*;

use crate::actors::{App, AppState, quiet_system, until};
use crate::host;

type Widget = Rc<RefCell<Vec<u32>>>;

#[actor(thread = local, key = u32)]
enum View {
    Load,
    #[reply(())]
    Show(u32),
    Loaded(u32),
    #[reply(())]
    Fail,
}

struct ViewState(Widget);

#[handlers]
impl ViewActor for ViewState {
    fn load(&mut self, ctx: &mut Context<View>) {
        ctx.pipe_local(host::sleep(1), |()| View::Loaded(1));
        let rows = stream::iter(2..4).then(async |row| (host::sleep(1).await, Rc::new(row)).1);
        ctx.attach_local(rows, |row| View::Loaded(*row));
        let widget = Rc::clone(&self.0);
        ctx.spawn_local(async move {
            widget.borrow_mut().push(4);
            std::future::pending().await
        });
    }
    async fn show(&mut self, value: u32) {
        host::sleep(1).await;
        self.0.borrow_mut().push(value);
    }
    fn loaded(&mut self, value: u32) {
        self.0.borrow_mut().push(value);
    }
    fn fail(&mut self) -> zctor::Result<()> {
        Err(Failure::msg("no row"))
    }
}

async fn open(widget: Widget) -> zctor::Result<ViewState> {
    Ok(ViewState(widget))
}

#[wasm_bindgen_test]
async fn promises_run_in_the_background_until_the_actor_exits() {
    let (system, widget) = (quiet_system(), Widget::default());
    let view = View::spawn_from(&system, open(Rc::clone(&widget)));
    view.load().unwrap();
    until(&system, async || widget.borrow().len() == 4).await;
    widget.borrow_mut().sort_unstable();
    assert_eq!(*widget.borrow(), [1, 2, 3, 4]);
    view.kill();
    view.stopped().await;
    assert_eq!(Rc::strong_count(&widget), 1);
}

#[wasm_bindgen_test]
async fn child_worker_and_key_take_an_existing_rc() {
    let (system, widget) = (quiet_system(), Widget::default());
    let [for_child, for_pool, for_keys] = [(); 3].map(|()| Rc::clone(&widget));
    let page = App::start(&system, AppState).await.unwrap();
    let child = View::child_from(move || open(Rc::clone(&for_child)));
    let child = page.start_child("view", child).await.unwrap();
    child.fail().await.unwrap_err();
    child.show(1).await.unwrap();
    let pool = View::pool_from(&system, 2, move |_| open(Rc::clone(&for_pool)));
    pool.next().show(2).await.unwrap();
    let keys = View::keyed_from(&system, move |_| open(Rc::clone(&for_keys)));
    keys.get(7u32).show(3).await.unwrap();
    assert_eq!(*widget.borrow(), [1, 2, 3]);
    system.shutdown().await.unwrap();
    drop((page, child, pool, keys));
    assert_eq!(Rc::strong_count(&widget), 1);
}
