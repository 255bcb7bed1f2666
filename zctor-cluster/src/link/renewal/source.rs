//! The value that new connections use, and the task that keeps it up to date.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};

use rustls::pki_types::UnixTime;
use zctor::System;
use zctor::extend::guard::lock;
use zctor::extend::{LogEntry, Services};
use zctor_health::Registration;

use super::health::Condition;
use super::watch::{Report, Watch, digest};
use super::{Renewable, Role, Text};
use crate::link::LinkError;

const PERIOD: Duration = Duration::from_secs(1);

/// A value, and the files that it came from. Clones share the value.
pub(in crate::link) struct Source<T> {
    value: Arc<Mutex<Arc<T>>>,
    files: Option<Arc<Files>>,
}

struct Files {
    paths: Vec<(Role, PathBuf)>,
    /// The digest of the texts that were read first.
    digest: u64,
}

/// The node whose link uses a value, and the system that writes its reports.
#[derive(Clone)]
pub(in crate::link) struct Owner {
    pub(in crate::link) node: String,
    system: Option<System>,
}

impl<T: Renewable> Source<T> {
    pub(in crate::link) fn from_texts(texts: &[Text]) -> Result<Self, LinkError> {
        Ok(Self {
            value: Arc::new(Mutex::new(Arc::new(T::parse(texts)?))),
            files: None,
        })
    }

    pub(in crate::link) fn from_files(files: &[(Role, &Path)]) -> Result<Self, LinkError> {
        let texts = read(files)?;
        // A pipe can be read only once, and the program may change its working directory.
        let lasting = |&(role, path): &(Role, &Path)| {
            let path = std::path::absolute(path).ok()?;
            path.is_file().then_some((role, path))
        };
        let paths: Option<Vec<_>> = files.iter().map(lasting).collect();
        let digest = digest(&texts[..]);
        Ok(Self {
            files: paths.map(|paths| Arc::new(Files { paths, digest })),
            ..Self::from_texts(&texts)?
        })
    }

    pub(in crate::link) fn current(&self) -> Arc<T> {
        Arc::clone(&lock(&self.value))
    }

    /// Returns a source that follows the files, from now until the thread of the link ends.
    /// Changed files are used only if they pass `check`, which is given the time.
    pub(in crate::link) async fn follow(
        &self,
        owner: Owner,
        check: impl Fn(&T, u64) -> Result<(), LinkError> + Send + Sync + 'static,
    ) -> Self {
        let in_use = self.files.as_ref().map(|files| files.digest);
        let mut watch = Watch::new(self.current(), in_use, Box::new(check));
        // Nodes that were given clones of one source have different checks.
        let source = Self {
            value: Arc::new(Mutex::new(self.current())),
            files: self.files.clone(),
        };
        // The program may have read the files long before this join.
        source.reload(&mut watch).await;
        let follower = source.clone();
        let condition = Arc::new(Mutex::new(watch.condition()));
        let registration = owner.register(Arc::clone(&condition));
        tokio::spawn(async move {
            let _registration = registration;
            loop {
                tokio::time::sleep(PERIOD).await;
                let reports = [follower.reload(&mut watch).await, watch.warn(now())];
                *lock(&condition) = watch.condition();
                for report in reports.into_iter().flatten() {
                    owner.report(T::KIND, report);
                }
            }
        });
        source
    }

    async fn reload(&self, watch: &mut Watch<T>) -> Option<Report> {
        let files = self.files.clone()?;
        // A slow volume must not stop the thread that serves the connections.
        let texts = tokio::task::spawn_blocking(move || read(&files.paths)).await;
        let report = watch.compare(now(), texts.ok()?);
        *lock(&self.value) = Arc::clone(&watch.value);
        report
    }
}

impl<T> Clone for Source<T> {
    fn clone(&self) -> Self {
        Self {
            value: Arc::clone(&self.value),
            files: self.files.clone(),
        }
    }
}

impl Owner {
    pub(in crate::link) fn new(node: &str, system: Option<&System>) -> Self {
        Self {
            node: node.to_owned(),
            system: system.map(System::unowned),
        }
    }

    fn register(&self, condition: Arc<Mutex<Condition>>) -> Option<Registration> {
        let (node, system) = (self.node.clone(), self.system.clone()?);
        Some(zctor_health::register(
            self.system.as_ref()?,
            move |report| {
                let now = system.time().duration_since(UNIX_EPOCH).unwrap_or_default();
                lock(&condition).write(report, &node, now.as_secs());
            },
        ))
    }

    fn report(&self, kind: &'static str, report: Report) {
        let (entry, text) = match report {
            Report::Renewed(text) => (LogEntry::info(kind), text),
            Report::Warning(text) => (LogEntry::warn(kind), text),
            Report::Expired(text) => (LogEntry::error(kind), text),
        };
        if let Self {
            node,
            system: Some(system),
        } = self
        {
            system.report(entry.node(node), format_args!("node `{node}` {text}"));
        }
    }
}

fn read(files: &[(Role, impl AsRef<Path>)]) -> Result<Vec<Text>, LinkError> {
    let texts = files
        .iter()
        .map(|(role, path)| Text::read(*role, path.as_ref()));
    texts.collect()
}

fn now() -> u64 {
    UnixTime::now().as_secs()
}
