//! The owners and the queues of connections, from Linux's `/proc`.

use std::fs;
use std::path::Path;

/// Returns true if the process `pid` has the connection from the local port `from` to the port `to`.
pub(crate) fn is_owned_by(pid: u32, from: u16, to: u16) -> bool {
    // The table is no snapshot: a reading skips lines while other connections close.
    let Some(inode) = (0..5).find_map(|_| inode(from, to)) else {
        return false;
    };
    let socket = format!("socket:[{inode}]");
    let files = fs::read_dir(format!("/proc/{pid}/fd"));
    let mut files = files.into_iter().flatten().flatten();
    files.any(|file| fs::read_link(file.path()).is_ok_and(|target| target == Path::new(&socket)))
}

fn inode(from: u16, to: u16) -> Option<String> {
    let table = fs::read_to_string("/proc/net/tcp").expect("links of one process need Linux");
    let (from, to) = (format!(":{from:04X}"), format!(":{to:04X}"));
    table.lines().skip(1).find_map(|line| {
        let fields = Vec::from_iter(line.split_whitespace());
        (fields[1].ends_with(&from) && fields[2].ends_with(&to)).then(|| fields[9].to_owned())
    })
}

/// Returns true while the kernel has connections or bytes that the server on `port` has not taken.
pub(crate) fn has_unread_input(port: u16) -> bool {
    let port = format!(":{port:04X}");
    // A reading may skip lines.
    (0..3).any(|_| {
        let table = fs::read_to_string("/proc/net/tcp").expect("the queues of a port need Linux");
        table
            .lines()
            .filter(|line| line.contains(&port))
            .any(|line| {
                let fields = Vec::from_iter(line.split_whitespace());
                fields[1].ends_with(&port) && !fields[4].ends_with(":00000000")
            })
    })
}
