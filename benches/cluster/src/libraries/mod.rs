//! The caller and the server of each library, with its default number of threads.

mod bare;
#[cfg(feature = "erlang")]
mod erlang;
#[cfg(feature = "kameo")]
mod kameo;
#[cfg(feature = "ractor")]
mod ractor;
mod zctor;

use std::path::Path;
use std::process::Command;

use crate::Result;

pub struct Library {
    pub name: &'static str,
    pub program: Program,
}

/// The main function of a node. It gets the caller's port.
type Node = fn(u16) -> Result<()>;

pub enum Program {
    Rust {
        caller: Node,
        server: Node,
    },
    /// The first zctor of the arguments, in the build of this benchmark that `OTHER_BUILD` names.
    OtherBuild,
    #[cfg(feature = "erlang")]
    Erlang,
}

const fn rust(name: &'static str, caller: Node, server: Node) -> Library {
    Library {
        name,
        program: Program::Rust { caller, server },
    }
}

pub const ALL: &[Library] = &[
    rust("zctor", zctor::caller::<true>, zctor::server::<true>),
    rust(
        "zctor-no-polling",
        zctor::caller::<false>,
        zctor::server::<false>,
    ),
    rust("zctor-child", zctor::supervisor, zctor::server::<true>),
    rust("bare", bare::caller, bare::server),
    #[cfg(feature = "kameo")]
    rust("kameo", kameo::caller, kameo::server),
    #[cfg(feature = "ractor")]
    rust("ractor", ractor::caller, ractor::server),
    #[cfg(feature = "erlang")]
    Library {
        name: "erlang",
        program: Program::Erlang,
    },
];

pub const OTHER_BUILD: Library = Library {
    name: "other build",
    program: Program::OtherBuild,
};

pub fn named(name: &str) -> Result<&'static Library> {
    ALL.iter()
        .find(|library| library.name == name)
        .ok_or_else(|| {
            let names: Vec<_> = ALL.iter().map(|library| library.name).collect();
            format!(
                "unknown argument {name:?}; this build takes --quick, {}",
                names.join(", ")
            )
            .into()
        })
}

impl Library {
    /// Returns the commands that start the caller and the server.
    pub fn commands(&self, port: u16) -> Result<[Command; 2]> {
        let this = std::env::current_exe()?;
        let nodes = |program: &Path, name: &str| {
            ["caller", "server"].map(|role| {
                let mut command = Command::new(program);
                command.args(["--node", name, role, &port.to_string()]);
                command
            })
        };
        match self.program {
            Program::Rust { .. } => Ok(nodes(&this, self.name)),
            Program::OtherBuild => {
                let name = std::env::args().find(|it| it.starts_with("zctor"));
                let program = std::env::var("OTHER_BUILD")?;
                Ok(nodes(program.as_ref(), name.as_deref().unwrap_or("zctor")))
            }
            #[cfg(feature = "erlang")]
            Program::Erlang => erlang::commands(this.parent().ok_or("no folder")?, port),
        }
    }
}

/// Blocks until the process that started this one has ended.
fn wait_for_parent() -> Result<()> {
    std::io::copy(&mut std::io::stdin(), &mut std::io::sink())?;
    Ok(())
}
