//! The event loop on a real terminal.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, TryRecvError};
use std::time::{Duration, Instant};
use std::{io, thread};

use ratatui::DefaultTerminal;
use ratatui::crossterm::event::{self, Event};
use signal_hook::consts::{SIGINT, SIGTERM};

use crate::app::App;
use crate::client::Client;
use crate::error::Error;
use crate::request::Request;

/// The longest wait for a key before the loop looks for an update or a signal.
const TICK: Duration = Duration::from_millis(40);

/// Shows the app until the user quits. The terminal is restored even after an error, a panic,
/// `SIGINT` or `SIGTERM`.
///
/// # Errors
///
/// Fails if the terminal cannot be used. A failed request does not end the app: the error is shown,
/// and the app keeps polling the inspector.
pub fn run(app: App, client: Client) -> Result<(), Error> {
    let signalled = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM] {
        signal_hook::flag::register(signal, Arc::clone(&signalled))?;
    }
    // `try_init` installs the panic hook that restores the terminal.
    let result =
        ratatui::try_init().and_then(|terminal| event_loop(terminal, app, client, &signalled));
    Ok(result.and(ratatui::try_restore())?)
}

fn event_loop(
    mut terminal: DefaultTerminal,
    mut app: App,
    client: Client,
    signalled: &AtomicBool,
) -> io::Result<()> {
    // Requests have a thread of their own, so that keys work while the inspector is slow.
    let (requests, inbox) = mpsc::channel::<Request>();
    let (outbox, updates) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        inbox
            .iter()
            .all(|request| outbox.send(request.fetch(&client)).is_ok())
    })?;

    let mut requested = Instant::now();
    let mut waiting = false;
    terminal.draw(|frame| app.draw(frame))?;
    while !app.has_quit() && !signalled.load(Ordering::Relaxed) {
        if !waiting && requested.elapsed() >= app.delay() {
            requested = Instant::now();
            waiting = requests.send(app.request()).is_ok();
        }
        match updates.try_recv() {
            Ok(update) => {
                waiting = false;
                app.apply(update);
            }
            Err(TryRecvError::Disconnected) => {
                return Err(io::Error::other("the thread for requests has panicked"));
            }
            Err(TryRecvError::Empty) if event::poll(TICK)? => {
                if let Event::Key(key) = event::read()? {
                    app.key(key);
                }
            }
            Err(TryRecvError::Empty) => continue,
        }
        terminal.draw(|frame| app.draw(frame))?;
    }
    Ok(())
}
