use zctor::prelude::*;
use zctor::supervising::Task;

fn feed() -> Child<Task> {
    Task::child(|stop| async move {
        stop.await;
    })
}

fn main() {}
