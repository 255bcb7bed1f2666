//! Builds an example for the running test: from this tree, or from the last release in the Git history.
//!
//! Both use the target directory, the profile and the packages of the cargo command that runs the
//! test. The dependencies then have the same features, and are not compiled again.

use std::env;
use std::fs::{self, File};
use std::os::unix::process::parent_id;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::process::run;

const LAST_RELEASE: &str = include_str!("../../../.ci/last-release").trim_ascii();

/// An example in the folder `examples/NAME` of a package in the root of the repository.
pub struct Example {
    pub package: &'static str,
    pub name: &'static str,
}

impl Example {
    /// Returns the program that `variable` names, or else builds it from this tree.
    pub fn current(&self, variable: &str) -> PathBuf {
        named_by(variable).unwrap_or_else(|| {
            run(&mut self.cargo(&repository(), &[self.name.to_owned()]));
            built(self.name)
        })
    }

    /// Returns the program that `variable` names, or else the last release's. It is built once, and
    /// kept in the target directory. One run of cargo builds it with the examples in `others`,
    /// because each run compiles the libraries of the release again.
    pub fn released(&self, others: &[&str], variable: &str) -> PathBuf {
        if let Some(program) = named_by(variable) {
            return program;
        }
        let folder = target().join(format!("examples-{LAST_RELEASE}"));
        fs::create_dir_all(&folder).unwrap();
        // Each test may be a process.
        let lock = File::create(folder.join("lock")).unwrap();
        lock.lock().unwrap();
        let (program, tree) = (folder.join(self.name), folder.join("tree"));
        if !program.exists() {
            unpack_last_release(&tree);
            let names = [&[self.name], others].concat();
            // With equal names, one program would replace the other.
            let copies = Vec::from_iter(names.iter().map(|name| format!("{name}-{LAST_RELEASE}")));
            let examples = tree.join(self.package).join("examples");
            for (name, copy) in names.iter().zip(&copies) {
                // A copy, because the manifest may name the example.
                run(Command::new("cp")
                    .current_dir(&examples)
                    .args(["-R", name, copy]));
            }
            run(&mut self.cargo(&tree, &copies));
            for (name, copy) in names.iter().zip(&copies) {
                fs::rename(built(copy), folder.join(name)).unwrap();
            }
            fs::remove_dir_all(tree).unwrap();
        }
        program
    }

    /// Builds the example from this tree, and returns cargo's lines of JSON, which name its libraries.
    pub fn artifacts(&self) -> String {
        let mut cargo = self.cargo(&repository(), &[self.name.to_owned()]);
        run(cargo.arg("--message-format=json-render-diagnostics"))
    }

    fn cargo(&self, workspace: &Path, names: &[String]) -> Command {
        let mut cargo = Command::new(env::var_os("CARGO").unwrap_or("cargo".into()));
        cargo.current_dir(workspace).arg("build");
        cargo.args(names.iter().flat_map(|name| ["--example", name]));
        cargo.args(self.options()).arg("--target-dir").arg(target());
        if workspace != repository() {
            // Optimizing the runtime of a release takes longer than its few tests.
            cargo.arg("--config=profile.test.package.zctor-runtime.opt-level=0");
        }
        // Cargo sets these for a test. Build scripts such as ring's would run again for them.
        for (name, _) in env::vars_os() {
            let prefixes = ["CARGO_PKG_", "CARGO_MANIFEST_", "CARGO_BIN_", "OUT_DIR"];
            if (prefixes.iter()).any(|prefix| name.to_string_lossy().starts_with(prefix)) {
                cargo.env_remove(name);
            }
        }
        cargo
    }

    /// Returns the options of the parent process that decide how dependencies are built. Cargo tells
    /// a test neither its profile nor the selected packages.
    fn options(&self) -> Vec<String> {
        let parent = parent_id().to_string();
        let line = run(Command::new("ps").args(["-ww", "-o", "args=", "-p", &parent]));
        let words = line.split([' ', '=', '\n']);
        let words = Vec::from_iter(words.take_while(|word| *word != "--"));
        let profile = match profile_folder().file_name().unwrap().to_str().unwrap() {
            "debug" if words.windows(2).any(|pair| pair == ["--profile", "dev"]) => "dev".into(),
            "debug" => "test".into(),
            other => other.to_owned(),
        };
        let flags = ["--workspace", "--all-features", "--no-default-features"];
        let flags = flags.into_iter().filter(|flag| words.contains(flag));
        let mut options = Vec::from_iter(flags.map(str::to_owned));
        if !words.contains(&"--workspace") {
            options.push(format!("--package={}", self.package));
            // The other packages may not exist in the last release.
            options.extend(
                words
                    .contains(&"all-features")
                    .then(|| "--package=all-features".to_owned()),
            );
        }
        options.push(format!("--profile={profile}"));
        options
    }
}

fn named_by(variable: &str) -> Option<PathBuf> {
    let program = PathBuf::from(env::var_os(variable)?);
    assert!(
        program.is_absolute() && program.is_file(),
        "{variable} is {program:?}, but must be the absolute path of a program"
    );
    Some(program)
}

fn repository() -> PathBuf {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2);
    root.unwrap().to_owned()
}

/// Returns a folder such as `target/debug`, which has the running test in `build/PACKAGE/HASH/out`.
fn profile_folder() -> PathBuf {
    let test = env::current_exe().unwrap();
    test.ancestors().nth(5).unwrap().to_owned()
}

fn built(example: &str) -> PathBuf {
    profile_folder().join("examples").join(example)
}

fn target() -> PathBuf {
    profile_folder().parent().unwrap().to_owned()
}

fn unpack_last_release(tree: &Path) {
    let _ = fs::remove_dir_all(tree);
    fs::create_dir(tree).unwrap();
    let archive = tree.join("tree.tar");
    let mut git = Command::new("git");
    git.current_dir(repository()).args(["archive", "-o"]);
    let status = git.arg(&archive).arg(LAST_RELEASE).status();
    assert!(
        status.is_ok_and(|status| status.success()),
        "git cannot read the commit {LAST_RELEASE}; use a clone with the whole history: \
         `git fetch --unshallow` completes a shallow one"
    );
    run(Command::new("tar")
        .current_dir(tree)
        .arg("-xf")
        .arg(archive));
}
