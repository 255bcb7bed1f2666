//! Lines from and to the terminal.

use std::io::{self, BufRead, Read, Write};
use std::sync::mpsc::{Receiver, sync_channel};

/// The length in bytes at which a line of input is split.
const LONGEST_LINE: u64 = 4096;

/// Reads the input on a thread of its own. The channel ends with the input.
pub fn read_lines() -> Receiver<String> {
    let (sender, receiver) = sync_channel(16);
    std::thread::spawn(move || {
        let mut line = Vec::new();
        while let Ok(1..) = io::stdin()
            .lock()
            .take(LONGEST_LINE)
            .read_until(b'\n', &mut line)
        {
            if sender
                .send(String::from_utf8_lossy(&line).trim_end().to_owned())
                .is_err()
            {
                break;
            }
            line.clear();
        }
    });
    receiver
}

/// Prints a line without its control characters, since other people have written parts of it.
pub fn show(text: impl ToString) {
    let text = text.to_string().replace(char::is_control, " ");
    // A node whose output is closed still serves its rooms.
    let _ = writeln!(io::stdout(), "{text}");
}
