//! The screen as a function of the state.
//!
//! Each page is a `sheet` of rows. `window` draws those in view below the `header`;
//! [`plain_text`] prints all. Both pass every line through `text::printable`, so a page can put the
//! program's texts into its rows as they are.

mod actor;
mod checks;
mod events;
mod failures;
mod first_page;
mod flows;
mod header;
mod help;
mod kinds;
mod lists;
mod pages;
mod panels;
mod severity;
mod sheet;
mod tree;
mod window;

pub use pages::plain_text;
pub use window::draw;
