//! The page: a supervised local actor that fetches in the background, and writes to the document.

use std::time::Duration;

use gloo_events::EventListener;
use gloo_net::http::{Request, RequestBuilder};
use wasm_bindgen::prelude::*;
use web_sys::{AbortController, Element};
use zctor::prelude::*;

use crate::{Counter, CounterHandle, CounterState};

/// The actor is local because the future of a `fetch` is not `Send`.
#[actor(thread = local)]
enum View {
    Click,
    #[every("1s")]
    Refresh,
    #[internal]
    Fetched(Result<String, String>),
}

struct ViewState {
    yours: Element,
    total: Element,
    counter: CounterHandle,
}

#[handlers]
impl ViewActor for ViewState {
    fn on_start(&mut self, ctx: &mut Context<View>) {
        fetch_total(Request::get("/clicks"), ctx);
    }

    async fn click(&mut self, ctx: &mut Context<View>) -> zctor::Result<()> {
        let yours = self.counter.add(1).await?;
        self.yours.set_text_content(Some(&yours.to_string()));
        fetch_total(Request::post("/clicks"), ctx);
        Ok(())
    }

    fn refresh(&mut self, ctx: &mut Context<View>) {
        fetch_total(Request::get("/clicks"), ctx);
    }

    /// An `Err` crashes the actor, and its supervisor restarts it after a backoff. A click is sent at most
    /// once, so the server misses those whose requests fail or are aborted by the restart.
    fn fetched(&mut self, total: Result<String, String>) -> Result<(), String> {
        let text = total.as_deref().unwrap_or("unknown");
        self.total.set_text_content(Some(text));
        total.map(drop)
    }
}

/// Dropping its future does not abort a `fetch`, and six that hang would take all connections to the server.
struct AbortOnDrop(AbortController);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Sends a request while the actor handles further clicks.
fn fetch_total(request: RequestBuilder, ctx: &mut Context<View>) {
    let total = async {
        let abort = AbortOnDrop(AbortController::new().map_err(|error| format!("{error:?}"))?);
        let request = request.abort_signal(Some(&abort.0.signal()));
        let response = request.send().await.map_err(|error| error.to_string())?;
        if !response.ok() {
            return Err(format!("the server has answered {}", response.status()));
        }
        response.text().await.map_err(|error| error.to_string())
    };
    let total = ctx.system().timeout(Duration::from_secs(10), total);
    ctx.pipe_local(total, |total| {
        View::Fetched(total.unwrap_or_else(|late| Err(late.to_string())))
    });
}

#[supervisor(max_restarts = unlimited, backoff(min = "200ms", max = "2s"))]
enum Page {
    #[child]
    Counter(Counter),
    #[child]
    View(View),
}

struct PageState;

impl PageChildren for PageState {
    fn counter(&mut self, _: &PageHandle) -> Child<Counter> {
        Counter::child(CounterState::default())
    }

    fn view(&mut self, page: &PageHandle) -> Child<View> {
        let counter = page.counter();
        View::child_from(async move {
            let (yours, total) = (element("yours")?, element("total")?);
            Ok::<_, Failure>(ViewState {
                yours,
                total,
                counter,
            })
        })
    }
}

#[wasm_bindgen(start)]
async fn main() -> Result<(), JsError> {
    run()
        .await
        .map_err(|error| JsError::new(&error.to_string()))
}

async fn run() -> zctor::Result<()> {
    let system = System::new()?;
    let page = Page::start(&system, PageState).await?;
    let view = page.view();
    EventListener::new(&element("button")?.into(), "click", move |_| {
        view.click().or_drop()
    })
    .forget();
    // The actors live as long as the page.
    std::mem::forget((system, page));
    Ok(())
}

fn element(id: &str) -> zctor::Result<Element> {
    let document = web_sys::window().and_then(|window| window.document());
    let element = document.and_then(|document| document.get_element_by_id(id));
    element.ok_or_else(|| Failure::msg(format!("the page has no element `{id}`")))
}
