//! One round of one library, in new processes.

use std::net::TcpListener;
use std::time::{Duration, Instant};

use crate::Result;
use crate::libraries::Library;
use crate::process::Process;

/// The figures of each row of the table.
pub type Samples = [Vec<f64>; 5];

const KILLS: usize = 7;

/// The time for both nodes to become idle, before a kill and before a restart.
const PAUSE: Duration = Duration::from_millis(50);

pub fn run(library: &Library, millis: u64, deadline: Instant, samples: &mut Samples) -> Result<()> {
    let [ask, flight, tell, notice, recover] = samples;
    let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
    let [mut caller, mut start_server] = library.commands(port)?;
    let mut caller = Process::start(&mut caller, deadline)?;
    caller.expect("listening")?;
    let mut serve = |caller: &mut Process| -> Result<_> {
        caller.send("connect 0")?;
        std::thread::sleep(PAUSE);
        let start = Instant::now();
        let server = Process::start(&mut start_server, deadline)?;
        Ok((server, caller.expect("connected")?.1 - start))
    };
    let (mut server, _) = serve(&mut caller)?;
    for _ in 0..KILLS {
        caller.send("watch 0")?;
        caller.expect("watching")?;
        std::thread::sleep(PAUSE);
        let start = Instant::now();
        drop(server);
        let noticed = caller.expect("down")?.1.checked_duration_since(start);
        notice.push(noticed.ok_or("down before the kill")?.as_secs_f64() * 1e3);
        let (restarted, time) = serve(&mut caller)?;
        recover.push(time.as_secs_f64() * 1e3);
        server = restarted;
    }
    let warm_up = &mut Vec::new();
    for (work, millis, row) in [
        ("ask", 100, warm_up),
        ("ask", millis, ask),
        ("flight", millis, flight),
        ("tell", millis, tell),
    ] {
        caller.send(&format!("{work} {millis}"))?;
        row.push(caller.expect(work)?.0.parse()?);
    }
    Ok(())
}
