//! The list of keys, and the last line of the window.

use ratatui::style::Stylize;
use ratatui::text::Line;

use super::sheet::Sheet;
use crate::request::Control;
use crate::state::{Mode, Page, State};

const KEYS: &str = "\
1-8, Tab    choose a page
↑ ↓, k j    move; also PgUp, PgDn, Home, End
Enter       open the actor or event; follow the next such message
Esc         end the search; go back
/           search this page
← →, [ ]    move in time by one frame, by ten
n           return to now
Space       fold a supervisor; show flows by actor
o           order the tree by id, mail, rate, mean time or restarts
P U         pause, resume the actor (if controls are on)
S K R       stop, kill, restart it
q, Ctrl-C   quit";

pub fn help(sheet: &mut Sheet) {
    sheet.set_title("Keys".to_owned());
    sheet.text(KEYS);
}

pub fn last_line(state: &State) -> Line<'static> {
    let search = &state.place.search;
    Line::from(match (&state.mode, &state.notice) {
        (Mode::Confirm(Control { verb, name, id }), _) => {
            format!("Press y to {verb} {name} (#{id})").red().bold()
        }
        (Mode::Search, _) => format!("/{search}▏").bold(),
        (Mode::Browse, Some(notice)) => notice.clone().yellow(),
        _ if !search.is_empty() => format!("/{search}  Esc ends the search").cyan(),
        _ => hints(state).dim(),
    })
}

fn hints(state: &State) -> String {
    let time = if state.moment.is_some() {
        "←→ time  n now"
    } else {
        "←→ time"
    };
    let page = match state.place.page {
        Page::Tree => "Enter open  Space fold  o order",
        Page::Messages => "Enter follow the next one",
        Page::Flows => "Space actors or groups",
        Page::Kinds => "Enter show these actors",
        Page::Lists | Page::Events | Page::Checks => "Enter open",
        Page::Actor(_) if state.has_controls() => {
            "Esc back  P pause  U resume  S stop  K kill  R restart"
        }
        _ => "Esc back",
    };
    format!("? keys  q quit  / search  {time}  {page}")
}
