//! Only `todo!` and `#[cfg]` switch the search off, and not names that look like them.
use zctor::prelude::*;

#[actor]
enum List {
    Save,
}

struct ListState {
    todos: Vec<String>,
    todo: usize,
    cfg: String,
}

#[handlers]
impl ListActor for ListState {
    fn save(&mut self, ctx: &mut Context<List>) {
        if self.todo != self.cfg.len() {
            ctx.spawn(async { debug_assert!(self.todos.is_empty()) });
        }
    }
}

fn main() {}
