//! A disk that a test can fill.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Command;

use crate::cleanup::Cleanup;
use crate::folder::Folder;

/// A tmpfs of 64 MB that belongs to the servers' user.
pub struct SmallDisk {
    _mount: Cleanup,
    folder: Folder,
}

impl SmallDisk {
    /// Panics without the right to mount.
    pub fn mount() -> SmallDisk {
        let folder = Folder::new();
        let owner = fs::metadata(folder.path()).unwrap();
        let options = format!("size=64m,mode=700,uid={},gid={}", owner.uid(), owner.gid());
        // Lazily, because a process that is being killed may still have files open.
        let mut _mount = Cleanup::new(r#"umount -l "$target""#);
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", &options, "tmpfs"]);
        let output = mount
            .arg(folder.path())
            .output()
            .expect("`mount` is missing");
        assert!(
            output.status.success(),
            "cannot mount a tmpfs; that needs root, and in a container the capability SYS_ADMIN; or leave \
             this test out with `--skip`: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        _mount.arm(folder.path().to_str().unwrap());
        SmallDisk { _mount, folder }
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Takes all free space, until [`SmallDisk::free`].
    pub fn fill(&self) {
        let mut ballast = File::create(self.path().join("ballast")).unwrap();
        let error = io::copy(&mut io::repeat(0), &mut ballast).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::StorageFull, "{error}");
    }

    pub fn free(&self) {
        fs::remove_file(self.path().join("ballast")).unwrap();
    }
}
