//! [`Cleanup`]: a shell that runs a script when its value is dropped, or when the test process dies.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

pub(crate) struct Cleanup(Child);

impl Cleanup {
    /// Starts the shell. It runs `script` only after [`Cleanup::arm`].
    pub(crate) fn new(script: &str) -> Cleanup {
        let script = format!("IFS= read -r target || exit; read line || {{ {script}; }}");
        let mut shell = Command::new("sh");
        // In another group, so that it survives Ctrl-C.
        shell.args(["-c", &script]).process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null());
        Cleanup(shell.stderr(Stdio::null()).spawn().unwrap())
    }

    /// Sets the script's variable `target`.
    pub(crate) fn arm(&mut self, target: &str) {
        let input = self.0.stdin.as_mut().unwrap();
        input.write_all(format!("{target}\n").as_bytes()).unwrap();
    }

    pub(crate) fn cancel(&mut self) {
        let _ = self.0.stdin.take().map(|mut input| input.write_all(b"\n"));
    }
}

impl Drop for Cleanup {
    fn drop(&mut self) {
        // This closes the shell's input first.
        let _ = self.0.wait();
    }
}
