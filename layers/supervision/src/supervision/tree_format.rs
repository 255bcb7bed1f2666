//! Text and drawings of supervisor trees.

use std::fmt::{self, Write};

use zctor_runtime::Backoff;

use crate::children::info::ChildState;
use crate::children::options::AutoShutdown;
use crate::children::spec::Supervision;
use crate::supervision::tree::{Node, Tree};

impl Tree {
    /// Returns a [Mermaid](https://mermaid.js.org) flowchart, which Markdown viewers draw.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # #[supervisor] enum House { #[child] Hall(Lamp) }
    /// assert_eq!(House::tree().mermaid(), "\
    /// flowchart TD
    ///     n0[[\"House<br>one_for_one, max 3 restarts within 60s\"]]
    ///     n1(\"hall: Lamp<br>permanent, shutdown 5s\")
    ///     n0 --> n1
    /// ");
    /// ```
    #[must_use]
    pub fn mermaid(&self) -> String {
        let mut nodes = String::from("flowchart TD\n");
        let mut edges = String::new();
        for (number, (node, parent)) in self.numbered().into_iter().enumerate() {
            // Supervisors are drawn as subroutines, workers with round corners.
            let (open, close) = match node.supervises {
                Some(_) => ("[[", "]]"),
                None => ("(", ")"),
            };
            let title = escaped(&node.title(), MERMAID);
            let details = escaped(&node.details(), MERMAID);
            let class = match node.state() {
                None | Some(ChildState::Running) => "",
                Some(ChildState::Restarting) => ":::restarting",
                Some(ChildState::Stopped) => ":::stopped",
            };
            let _ = writeln!(
                nodes,
                "    n{number}{open}\"{title}<br>{details}\"{close}{class}"
            );
            if let Some(parent) = parent {
                let _ = writeln!(edges, "    n{parent} --> n{number}");
            }
        }
        for (class, style) in [
            ("restarting", "stroke-dasharray: 5"),
            ("stopped", "opacity: 0.5"),
        ] {
            let of_class = format!(":::{class}");
            if nodes.lines().any(|line| line.ends_with(&of_class)) {
                let _ = writeln!(edges, "    classDef {class} {style}");
            }
        }
        nodes + &edges
    }

    /// Returns a graph for the program `dot` of [Graphviz](https://graphviz.org).
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # #[supervisor] enum House { #[child] Hall(Lamp) }
    /// assert!(House::tree().graphviz().starts_with("digraph \"House\" {"));
    /// ```
    #[must_use]
    pub fn graphviz(&self) -> String {
        let name = escaped(self.root.protocol, GRAPHVIZ);
        let mut nodes = format!("digraph \"{name}\" {{\n    node [fontname=\"sans-serif\"];\n");
        let mut edges = String::new();
        for (number, (node, parent)) in self.numbered().into_iter().enumerate() {
            let shape = match node.supervises {
                Some(_) => "box",
                None => "ellipse",
            };
            let style = match node.state() {
                None | Some(ChildState::Running) => "",
                Some(ChildState::Restarting) => ", style=dashed",
                Some(ChildState::Stopped) => ", style=dotted",
            };
            let title = escaped(&node.title(), GRAPHVIZ);
            let details = escaped(&node.details(), GRAPHVIZ);
            let _ = writeln!(
                nodes,
                "    n{number} [shape={shape}, label=\"{title}\\n{details}\"{style}];"
            );
            if let Some(parent) = parent {
                let _ = writeln!(edges, "    n{parent} -> n{number};");
            }
        }
        nodes + &edges + "}\n"
    }

    /// Returns each node with the number of its parent, from the top. Its own number is its index.
    fn numbered(&self) -> Vec<(&Node, Option<usize>)> {
        let mut all = Vec::new();
        self.root.number(None, &mut all);
        all
    }
}

impl fmt::Display for Tree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.root.title(), self.root.details())?;
        self.root.write_children("", f)
    }
}

/// Characters that would end a text between quotes, or be markup in it, and their replacements.
pub type Entities = &'static [(char, &'static str)];

const MERMAID: Entities = &[
    ('"', "#quot;"),
    ('<', "#lt;"),
    ('>', "#gt;"),
    ('#', "#35;"),
    ('&', "#amp;"),
    ('`', "#96;"),
    ('\n', " "),
];

const GRAPHVIZ: Entities = &[('\\', "\\\\"), ('"', "\\\""), ('\n', " ")];

pub fn escaped(text: &str, entities: Entities) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        match entities.iter().find(|(special, _)| *special == letter) {
            Some((_, entity)) => safe.push_str(entity),
            None => safe.push(letter),
        }
    }
    safe
}

impl Node {
    fn number<'a>(&'a self, parent: Option<usize>, all: &mut Vec<(&'a Node, Option<usize>)>) {
        let number = all.len();
        all.push((self, parent));
        for child in &self.children {
            child.number(Some(number), all);
        }
    }

    fn write_children(&self, indent: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, child) in self.children.iter().enumerate() {
            let (branch, below) = match at + 1 == self.children.len() {
                true => ("└── ", "    "),
                false => ("├── ", "│   "),
            };
            let (title, details) = (child.title(), child.details());
            write!(f, "\n{indent}{branch}{title}, {details}")?;
            child.write_children(&format!("{indent}{below}"), f)?;
        }
        Ok(())
    }

    /// Returns the name, the protocol and the id, as far as they are known: `hall: Lamp#2`.
    fn title(&self) -> String {
        let mut title = String::new();
        if let Some(name) = &self.name {
            title.push_str(name);
            if let Some(count) = self.child.and_then(|child| child.count) {
                let _ = write!(title, " ×{count}");
            }
            title.push_str(": ");
        }
        title.push_str(self.protocol);
        if let Some(now) = self.now {
            let _ = write!(title, "{}", now.id);
        }
        title
    }

    /// Returns the state and the settings, as far as they are known.
    fn details(&self) -> String {
        let mut parts: Vec<String> = Vec::new();
        if let Some(now) = self.now {
            parts.push(now.state.to_string());
            if now.incarnation > 1 {
                parts.push(format!("incarnation {}", now.incarnation));
            }
            if self.child.is_some() && now.restarts > 0 {
                parts.push(format!("restarts {}", now.restarts));
            }
        }
        if let Some(child) = self.child {
            if child.dynamic {
                parts.push("dynamic".to_owned());
            }
            parts.push(child.restart.to_string());
            if child.significant {
                parts.push("significant".to_owned());
            }
            parts.push(format!("shutdown {}", child.shutdown));
        }
        if let Some(rules) = self.supervises {
            let (most, within) = (rules.max_restarts, rules.within);
            parts.push(rules.strategy.to_string());
            let scope = match self.budget_per_worker {
                true => " per worker",
                false => "",
            };
            parts.push(match most {
                Supervision::UNLIMITED => "unlimited restarts".to_owned(),
                _ => format!("max {most} restarts{scope} within {within:?}"),
            });
            if rules.auto_shutdown != AutoShutdown::Never {
                parts.push(format!("auto_shutdown {}", rules.auto_shutdown));
            }
            if let Some(Backoff { min, max }) = rules.backoff {
                parts.push(format!("backoff {min:?} to {max:?}"));
            }
        }
        if self.again {
            parts.push("as above".to_owned());
        }
        parts.join(", ")
    }
}
