//! SIGKILL to a server, and the replacement of its files. It needs Linux.

use std::fs;
use std::process::Command;

use super::Server;
use crate::process::{kill, run};
use crate::wait_until;

impl Server {
    /// Sends SIGKILL to all processes of the server, so that no client gets a last message.
    pub fn kill(&self) {
        let Some(mut process) = self.process.lock().unwrap().take() else {
            return;
        };
        // Each child is in a process group of its own. A stopped parent starts and reaps none.
        let parent = process.id();
        process.signal("STOP");
        wait_until("postgres stops", || "TZX".contains(status(parent).0));
        let names = fs::read_dir("/proc").unwrap().flatten();
        let ids = names.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let children = Vec::from_iter(ids.filter(|id| status(*id).1 == parent));
        kill(
            "KILL",
            &Vec::from_iter(children.iter().map(u32::to_string)).join(" "),
        );
        wait_until("postgres dies", || {
            children.iter().all(|child| "ZX".contains(status(*child).0))
        });
        process.end("KILL");
        // The server's segment of shared memory would stay until the machine restarts.
        let lock = self.folder.read("data/postmaster.pid");
        if let Some(segment) = (lock.lines().nth(6)).and_then(|line| line.split_whitespace().nth(1))
        {
            let _ = Command::new("ipcrm").args(["-m", segment]).status();
        }
        // The file says "ready", which the next start would believe.
        fs::remove_file(self.folder.path().join("data/postmaster.pid")).unwrap();
    }

    /// Makes a backup with `pg_basebackup`, for [`Server::kill_and_restore`].
    pub fn back_up(&self) {
        self.copy_from(self, &[]);
    }

    /// Kills the server, and replaces its files by the backup. It does not start the server.
    pub fn kill_and_restore(&self) {
        self.kill();
        let [data, backup] = ["data", "backup"].map(|name| self.folder.path().join(name));
        fs::remove_dir_all(&data).unwrap();
        fs::rename(backup, data).unwrap();
    }

    /// Discards this server's data, and starts it on its port as the synchronous standby of `primary`.
    pub fn follow(&self, primary: &Server) {
        self.copy_from(primary, &["--write-recovery-conf"]);
        self.kill_and_restore();
        self.restart();
        primary.set("synchronous_standby_names", "*");
        let query = "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'";
        wait_until("the standby follows", || !primary.sql(query).is_empty());
    }

    fn copy_from(&self, source: &Server, options: &[&str]) {
        let mut backup = self.folder.command("pg_basebackup");
        backup
            .args(["--checkpoint=fast", "--no-sync"])
            .args(options);
        run(backup.args(["-D", "backup", "-d", &source.url()]));
    }
}

/// Returns the state and the parent of a process. The state is `X` if it does not exist.
fn status(id: u32) -> (char, u32) {
    let read = || {
        let line = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
        let mut fields = line.rsplit_once(')')?.1.split_whitespace();
        Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
    };
    read().unwrap_or(('X', 0))
}
