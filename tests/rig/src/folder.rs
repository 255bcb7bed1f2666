//! Temporary folders, and the user that runs the servers in them.

use std::io::Write;
use std::os::unix::fs::{OpenOptionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::{env, fs};

use crate::cleanup::Cleanup;
use crate::program::program;
use crate::random;

/// The user and group of the servers, if the tests run as root, which PostgreSQL refuses.
static OWNER: LazyLock<Option<(u32, u32)>> = LazyLock::new(|| {
    let id = |arguments: &[&str]| {
        let output = Command::new("id").args(arguments).output().unwrap();
        String::from_utf8_lossy(&output.stdout).trim().parse().ok()
    };
    let user = |name| Some((id(&["-u", name])?, id(&["-g", name])?));
    (id(&["-u"]) == Some(0)).then(|| user("postgres").or_else(|| user("nobody")).unwrap())
});

/// A temporary folder that belongs to the servers' user.
pub struct Folder {
    path: PathBuf,
    _cleanup: Cleanup,
}

impl Folder {
    pub fn new() -> Folder {
        let path = env::temp_dir().join(format!("zctor-postgres-{}", random()));
        fs::create_dir(&path).unwrap();
        give(&path);
        // A server that is being killed may still write.
        let mut _cleanup = Cleanup::new(r#"rm -rf "$target" || { sleep 2; rm -rf "$target"; }"#);
        _cleanup.arm(path.to_str().unwrap());
        Folder { path, _cleanup }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Writes a file that only the servers' user can read, and returns its path.
    pub fn write(&self, name: &str, text: &str) -> String {
        let path = self.path.join(name);
        let mut options = fs::File::options();
        options.write(true).create(true).truncate(true).mode(0o600);
        let mut file = options.open(&path).unwrap();
        file.write_all(text.as_bytes()).unwrap();
        give(&path);
        path.to_str().unwrap().to_owned()
    }

    pub fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.path.join(name)).unwrap_or_default()).into_owned()
    }

    /// Returns a command that runs here as the servers' user, without variables such as `PGHOST`.
    pub fn command(&self, name: &str) -> Command {
        let mut command = Command::new(program(name));
        command.current_dir(&self.path).env_clear();
        if let Some((user, group)) = *OWNER {
            command.uid(user).gid(group);
        }
        command
    }
}

impl Default for Folder {
    fn default() -> Folder {
        Folder::new()
    }
}

fn give(path: &Path) {
    if let Some((user, group)) = *OWNER {
        chown(path, Some(user), Some(group)).unwrap();
    }
}
