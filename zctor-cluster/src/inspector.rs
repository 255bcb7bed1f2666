//! Connects the inspectors of all nodes, through one registered actor on each.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::extend::guard::lock;
use zctor::prelude::*;
use zctor_inspector::Inspector;
use zctor_inspector::nodes::{Departure, Document, Nodes, Reader};

use crate::cluster::Cluster;
use crate::error::ClusterError;
use crate::events::ClusterEvent;
use crate::health::severity_of_loss;

/// The limit of an ask, beyond those of the inspector.
const ASK_TIME: Duration = Duration::from_secs(15);

impl Cluster {
    /// Shows all nodes in `inspector`, and shows this node in the inspectors of the other nodes,
    /// until `inspector` stops. This method needs the feature `inspector`.
    ///
    /// Every node can then read the data of `inspector` without its token, but cannot use its
    /// controls.
    ///
    /// ```
    /// # use zctor_cluster::{Cluster, Config, link::Direct};
    /// # fn main() -> zctor::Result<()> {
    /// # let system = zctor::System::new()?;
    /// let cluster = Cluster::join(&system, Config::new("a", Direct::new("127.0.0.1:0"))).wait()?;
    /// let inspector = zctor_inspector::serve(&system, "127.0.0.1:0")?;
    /// cluster.inspect(&inspector)?;
    /// # system.shutdown().wait() }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`ClusterError::NameTaken`] if this node is already connected to an inspector.
    pub fn inspect(&self, inspector: &Inspector) -> Result<(), ClusterError> {
        let known = Arc::default();
        let agent = Agent {
            reader: inspector.reader(),
            known: Arc::clone(&known),
        };
        let agent = NodeInspector::spawn(self.system(), agent);
        self.register(&agent_name(self.name()), &agent)?;
        self.subscribe(agent.recipient(NodeInspector::Changed));
        inspector.show_nodes(View {
            cluster: self.clone(),
            agent,
            known,
        });
        Ok(())
    }
}

fn agent_name(node: &str) -> String {
    format!("zctor-inspector/{node}")
}

#[actor(remote)]
enum NodeInspector {
    #[reply(Document, deferred)]
    Read(String),
    #[internal]
    Changed(ClusterEvent),
}

/// The agents of other nodes that were looked up.
type Known = BTreeMap<String, NodeInspectorHandle>;

struct Agent {
    reader: Reader,
    known: Arc<Mutex<Known>>,
}

#[handlers]
impl NodeInspectorActor for Agent {
    fn read(&mut self, target: String, reply: Reply<Document>) {
        self.reader.read(target, |document| reply.send(document));
    }

    fn changed(&mut self, event: ClusterEvent) {
        if let ClusterEvent::Left { node, .. } = event {
            lock(&self.known).remove(node.name());
        }
    }
}

/// The cluster, as the inspector's thread uses it.
struct View {
    cluster: Cluster,
    agent: NodeInspectorHandle,
    known: Arc<Mutex<Known>>,
}

impl View {
    async fn agent_of(&self, node: &str) -> Result<NodeInspectorHandle, String> {
        let known = lock(&self.known).get(node).cloned();
        if let Some(agent) = known.filter(|agent| agent.is_alive()) {
            return Ok(agent);
        }
        let found = self
            .cluster
            .lookup_on::<NodeInspector>(node, &agent_name(node))
            .await;
        let agent = found.map_err(|error| match error {
            ClusterError::NotFound { .. } => {
                "it has no inspector: call `cluster.inspect` there".to_owned()
            }
            ClusterError::Unreachable { .. } => "it is not in the cluster".to_owned(),
            other => other.to_string(),
        })?;
        lock(&self.known).insert(node.to_owned(), agent.clone());
        Ok(agent)
    }
}

impl Nodes for View {
    fn name(&self) -> &str {
        self.cluster.name()
    }

    fn others(&self) -> Vec<String> {
        self.cluster
            .nodes()
            .iter()
            .map(|node| node.name().to_owned())
            .collect()
    }

    fn departed(&self) -> Vec<Departure> {
        let departed = self.cluster.driver.overview().departed.into_iter();
        departed
            .map(|gone| Departure {
                severity: severity_of_loss(&gone),
                name: gone.name,
                ago: gone.ago,
                reason: gone.reason,
            })
            .collect()
    }

    fn read<'a>(
        &'a self,
        node: &'a str,
        target: &'a str,
    ) -> Pin<Box<dyn Future<Output = Document> + 'a>> {
        Box::pin(async move {
            let agent = self.agent_of(node).await?;
            let answer = agent.read(target.to_owned()).timeout(ASK_TIME).await;
            answer.map_err(|error| error.to_string())?
        })
    }
}

/// Makes room for the next inspector. Other nodes have handles that would keep the agent alive.
impl Drop for View {
    fn drop(&mut self) {
        self.cluster.unregister(&agent_name(self.name()));
        self.agent.stop();
    }
}
