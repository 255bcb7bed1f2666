//! A `nats-server` on loopback, for one test.

use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use super::support::{Folder, PATIENCE};
use crate::port::free_port;

pub struct Server {
    pub process: Child,
    pub port: String,
    folder: Folder,
}

impl Server {
    /// Starts a server on a port that no other test gets, even while the server is down.
    /// `config` has lines of its configuration file.
    pub fn start(config: &str) -> Self {
        Self::start_at(&free_port().to_string(), config)
    }

    pub fn start_at(port: &str, config: &str) -> Self {
        let folder = Folder::new();
        folder.write(
            "config",
            format!("host: 127.0.0.1\nport: {port}\n{config}\n"),
        );
        let log = std::fs::File::create(folder.0.join("log")).unwrap();
        let start = |program| {
            let mut command = Command::new(program);
            command.args(["-c", "config"]).current_dir(&folder.0);
            command
                .stdout(Stdio::null())
                .stderr(log.try_clone()?)
                .spawn()
        };
        let process = start("nats-server").or_else(|_| start("/usr/sbin/nats-server"));
        let process = process.expect("these tests need nats-server: apt-get install nats-server");
        let mut server = Self {
            process,
            port: String::new(),
            folder,
        };
        server.port = server.wait_for_log("client connections on 127.0.0.1:");
        server
    }

    pub fn url(&self) -> String {
        format!("nats://127.0.0.1:{}", self.port)
    }

    /// Waits for `text` in the log, and returns the rest of its line.
    pub fn wait_for_log(&mut self, text: &str) -> String {
        let begun = Instant::now();
        loop {
            let log = std::fs::read_to_string(self.folder.0.join("log")).unwrap();
            if let Some((rest, _)) = log
                .split_once(text)
                .and_then(|(_, rest)| rest.split_once('\n'))
            {
                return rest.to_owned();
            }
            let runs = self.process.try_wait().unwrap().is_none();
            assert!(runs && begun.elapsed() < PATIENCE, "no {text:?} in:\n{log}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
