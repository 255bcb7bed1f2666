//! The effects of keys and updates.

use std::time::{Duration, Instant};
use std::{fmt, mem};

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};

use crate::error::Error;
use crate::request::{Call, Control, Request, Update};
use crate::state::{Link, Mode, Order, Page, Place, State, TABS};
use crate::view;

/// The inspector lists a found key for 30 s, so a search that stays is repeated before that.
const REPEAT_SEARCH: Duration = Duration::from_secs(20);

/// The state of the user interface. An `App` does no I/O: fetch its [`request`](App::request), pass
/// the result to [`apply`](App::apply), and then [`draw`](App::draw) it.
#[derive(Default)]
pub struct App {
    state: State,
    /// The user's actions since the last request. They are never retried, because a control whose
    /// request has failed may still have taken effect.
    actions: Vec<Call>,
    /// The page and the moment of the last request.
    requested: (Page, Option<u64>),
    /// The text and the time of the last search among the keyed actors.
    key_search: Option<(String, Instant)>,
    /// The number of rows in view.
    page_height: usize,
    quit: bool,
}

impl fmt::Debug for App {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("App").finish_non_exhaustive()
    }
}

impl App {
    /// Shows only the rows that contain `text`.
    pub fn search(&mut self, text: String) {
        self.state.place.search = text;
    }

    /// Opens the page of the actor with this id.
    pub fn open_actor(&mut self, id: u64) {
        self.state.open(Page::Actor(id));
    }

    /// Returns true once the user has pressed a key that quits the program, such as `q`.
    pub fn has_quit(&self) -> bool {
        self.quit
    }

    /// Draws the window. Keys act on the rows that were drawn last.
    pub fn draw(&mut self, frame: &mut ratatui::Frame<'_>) {
        self.page_height = view::draw(&mut self.state, frame);
    }

    /// Returns the current page as plain text, as `zctor-top --once` prints it.
    pub fn plain_text(&self) -> String {
        view::plain_text(&self.state)
    }

    /// Returns the time from the last request to the next.
    pub(crate) fn delay(&self) -> Duration {
        if !self.actions.is_empty() || self.requested != (self.state.place.page, self.state.moment)
        {
            return Duration::ZERO;
        }
        let interval = self.state.info.as_ref().map_or(1.0, |info| info.interval);
        // Watches and flows end ten seconds after their last request.
        Duration::from_secs_f64(interval.clamp(0.1, 5.0))
    }

    /// Returns the next request. [`apply`](App::apply) its result before you call this method
    /// again, because each request asks only for the frames that the app does not have yet.
    pub fn request(&mut self) -> Request {
        let state = &mut self.state;
        let mut calls = mem::take(&mut self.actions);
        if state.moment != state.past.as_ref().map(|frame| frame.n) {
            // The chosen frame may have left the history before it was read.
            state.travel(0);
            calls.extend(state.moment.map(Call::Frame));
        }
        match state.place.page {
            Page::Actor(id) if state.moment.is_none() && !state.ended => {
                calls.extend([Call::Actor(id), Call::State(id)])
            }
            Page::Event(n) if state.event.as_ref().is_none_or(|event| event.n != n) => {
                calls.push(Call::Event(n))
            }
            Page::Follow(id)
                if state
                    .follow
                    .as_ref()
                    .is_none_or(|follow| follow.id != id || !follow.done) =>
            {
                calls.push(Call::Follow(id))
            }
            Page::Tree if state.moment.is_none() && !state.ended => {
                let text = state.place.search.trim();
                let has_keys = state.frame().is_some_and(|frame| frame.unlisted_keys > 0);
                let last = self.key_search.as_ref();
                let holds =
                    last.is_some_and(|(old, at)| old == text && at.elapsed() < REPEAT_SEARCH);
                if has_keys && !text.is_empty() && !holds {
                    self.key_search = Some((text.to_owned(), Instant::now()));
                    calls.push(Call::SearchKeys(text.to_owned()));
                }
            }
            _ => {}
        }
        self.requested = (state.place.page, state.moment);
        Request {
            known: state
                .info
                .as_ref()
                .map(|info| (info.instance.clone(), state.newest)),
            flows: state.place.page == Page::Flows,
            calls,
        }
    }

    /// Applies the result of a request. After an error the last data stay on the screen.
    pub fn apply(&mut self, update: Result<Update, Error>) {
        match update {
            Ok(update) => {
                let known = self.state.info.as_ref();
                if known.is_some_and(|info| info.instance != update.live.info.instance) {
                    *self = App::default();
                    self.state.notice = Some("the program has started again".to_owned());
                }
                self.state.apply(update);
            }
            Err(error) => self.state.offline = Some(error.to_string()),
        }
    }

    /// Handles a key press.
    pub fn key(&mut self, key: KeyEvent) {
        if key.kind == KeyEventKind::Release {
            return;
        }
        if key.modifiers == KeyModifiers::CONTROL {
            self.quit |= key.code == KeyCode::Char('c');
            return;
        }
        self.state.notice = None;
        match mem::take(&mut self.state.mode) {
            Mode::Browse => self.browse(key.code),
            Mode::Search => self.edit_search(key.code),
            Mode::Confirm(control) if key.code == KeyCode::Char('y') => {
                self.actions.push(Call::Control(control))
            }
            Mode::Confirm(_) => {}
        }
    }

    fn browse(&mut self, key: KeyCode) {
        let page = self.page_height.max(1).cast_signed();
        match key {
            KeyCode::Char('q') => self.quit = true,
            KeyCode::Char('?') => self.state.open(Page::Help),
            KeyCode::Char('/') => self.state.mode = Mode::Search,
            KeyCode::Char(digit @ '1'..='8') => self.show_tab(digit as usize - '1' as usize),
            KeyCode::Tab => self.show_tab(self.tab() + 1),
            KeyCode::BackTab => self.show_tab(self.tab() + TABS.len() - 1),
            KeyCode::Down | KeyCode::Char('j') => self.move_cursor(1),
            KeyCode::Up | KeyCode::Char('k') => self.move_cursor(-1),
            KeyCode::PageDown => self.move_cursor(page),
            KeyCode::PageUp => self.move_cursor(-page),
            KeyCode::End | KeyCode::Char('G') => self.move_cursor(isize::MAX),
            KeyCode::Home | KeyCode::Char('g') => self.move_cursor(isize::MIN),
            KeyCode::Left => self.state.travel(-1),
            KeyCode::Right => self.state.travel(1),
            KeyCode::Char('[') => self.state.travel(-10),
            KeyCode::Char(']') => self.state.travel(10),
            KeyCode::Char('n') => self.state.travel(i64::MAX),
            KeyCode::Enter => self.enter(),
            KeyCode::Esc | KeyCode::Backspace => self.back(),
            KeyCode::Char(' ') => self.fold(),
            KeyCode::Char('o') => self.next_order(),
            KeyCode::Char('P') => self.control("pause"),
            KeyCode::Char('U') => self.control("resume"),
            KeyCode::Char('S') => self.control("stop"),
            KeyCode::Char('K') => self.control("kill"),
            KeyCode::Char('R') => self.control("restart"),
            _ => {}
        }
    }

    fn edit_search(&mut self, key: KeyCode) {
        let search = &mut self.state.place.search;
        match key {
            KeyCode::Enter => return,
            KeyCode::Esc => return search.clear(),
            KeyCode::Char(character) => search.push(character),
            KeyCode::Backspace => _ = search.pop(),
            _ => return self.browse(key),
        }
        self.state.mode = Mode::Search;
        self.move_cursor(isize::MIN);
    }

    fn tab(&self) -> usize {
        let page = self.state.trail.first().unwrap_or(&self.state.place).page;
        TABS.iter().position(|(tab, _)| *tab == page).unwrap_or(0)
    }

    fn show_tab(&mut self, index: usize) {
        self.state.trail.clear();
        self.state.place = Place {
            page: TABS[index % TABS.len()].0,
            ..Place::default()
        };
    }

    fn move_cursor(&mut self, rows: isize) {
        let place = &mut self.state.place;
        place.cursor = place.cursor.saturating_add_signed(rows);
        place.link = None;
    }

    fn enter(&mut self) {
        match self.state.place.link.clone() {
            Some(Link::Actor(id)) => self.state.open(Page::Actor(id)),
            Some(Link::Event(n)) => self.state.open(Page::Event(n)),
            Some(Link::Message { protocol, message }) => {
                self.actions.push(Call::StartFollow { protocol, message })
            }
            Some(Link::Kind(protocol)) => {
                self.state.open(Page::Tree);
                self.search(format!("{protocol}#"));
            }
            None => {}
        }
    }

    fn back(&mut self) {
        if !self.state.place.search.is_empty() {
            self.state.place.search.clear();
        } else if let Some(place) = self.state.trail.pop() {
            self.state.place = place;
        }
    }

    fn fold(&mut self) {
        let state = &mut self.state;
        match (state.place.page, &state.place.link) {
            (Page::Tree, Some(Link::Actor(id))) if state.folded.contains(id) => {
                _ = state.folded.remove(id)
            }
            (Page::Tree, Some(Link::Actor(id))) => _ = state.folded.insert(*id),
            (Page::Flows, _) => state.flows_by_actor ^= true,
            _ => {}
        }
    }

    fn next_order(&mut self) {
        self.state.order = match self.state.order {
            Order::Id => Order::Mail,
            Order::Mail => Order::Rate,
            Order::Rate => Order::Mean,
            Order::Mean => Order::Restarts,
            Order::Restarts => Order::Id,
        };
    }

    fn control(&mut self, verb: &'static str) {
        match self.control_target() {
            Ok((id, name)) => self.state.mode = Mode::Confirm(Control { verb, id, name }),
            Err(reason) => self.state.notice = Some(reason.to_owned()),
        }
    }

    /// Returns the actor that a control would act on, or the reason why there is none.
    fn control_target(&self) -> Result<(u64, String), &'static str> {
        let state = &self.state;
        if !state.has_controls() {
            return Err("controls are off: the program needs Inspector::builder().controls(true)");
        }
        if state.moment.is_some() {
            return Err("controls act on the present: press n first");
        }
        let ((Page::Actor(id), _) | (_, &Some(Link::Actor(id)))) =
            (state.place.page, &state.place.link)
        else {
            return Err("select an actor first");
        };
        let actor = state.frame().and_then(|frame| frame.actor(id));
        Ok((
            id,
            actor.map_or_else(|| "actor".to_owned(), |actor| actor.name.clone()),
        ))
    }
}
