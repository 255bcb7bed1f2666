use zctor::prelude::*;

#[actor]
enum Job {
    Finish,
}

struct Progress;

#[handlers(JobActor)]
impl JobActor for Progress {
    fn finish(&mut self) {}
}

struct JobState;

#[handlers(Job)]
impl Job for JobState {
    fn finish(&mut self) {}
}

fn main() {}
