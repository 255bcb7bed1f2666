//! Erlang's distribution: compiles `bench.erl`, and starts its nodes without epmd.

use std::hash::{BuildHasher, RandomState};
use std::path::Path;
use std::process::Command;

use crate::Result;

/// Compiles the module into `folder`. Returns the commands of the caller and the server.
pub fn commands(folder: &Path, port: u16) -> Result<[Command; 2]> {
    std::fs::write(folder.join("bench.erl"), include_str!("bench.erl"))?;
    let compiled = Command::new("erlc")
        .arg("bench.erl")
        .current_dir(folder)
        .status();
    if !compiled
        .map_err(|error| format!("cannot run erlc (Debian: erlang-base): {error}"))?
        .success()
    {
        return Err("erlc has failed".into());
    }
    let cookie = RandomState::new().hash_one(port);
    Ok(["caller", "server"].map(|role| {
        let arguments = format!(
            "-noshell -pa . -name {role}@127.0.0.1 -setcookie c{cookie} -start_epmd false \
             -epmd_module bench -caller_port {port} \
             -kernel inet_dist_use_interface {{127,0,0,1}} connect_all false -s bench {role}"
        );
        let mut command = Command::new("erl");
        command.current_dir(folder).args(arguments.split(' '));
        command
    }))
}
