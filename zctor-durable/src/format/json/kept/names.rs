//! Names the kept fields of a state for a report, with what a command can do to each.

use std::collections::BTreeMap;

use super::{Kept, Node};

/// The worst that a command of this release can do to a kept field. The worst comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Risk {
    /// The field is at the top of the state, or has its default.
    Stale,
    /// A handler may replace or move the value around it.
    Misplaced,
    /// It is in a value that serde buffers, such as an untagged enum.
    RefusedInVariant,
    RefusedInList,
}

impl Kept {
    /// Returns the path of each field, with `[]` for any element of a list or entry of a map.
    pub(crate) fn fields(&self) -> BTreeMap<String, Risk> {
        let mut fields = BTreeMap::new();
        collect(&self.root, "", Risk::Stale, &mut fields);
        fields
    }
}

fn collect(node: &Node, path: &str, risk: Risk, fields: &mut BTreeMap<String, Risk>) {
    let object = match node {
        Node::Object(object) => object,
        Node::List(elements) => {
            let path = format!("{path}[]");
            let kept = elements.iter().flat_map(|it| &it.kept);
            return kept.for_each(|node| collect(node, &path, Risk::RefusedInList, fields));
        }
    };
    let risk = if object.is_buffered {
        risk.max(Risk::RefusedInVariant)
    } else {
        risk
    };
    let member = |name: &str| {
        if path.is_empty() {
            name.to_owned()
        } else {
            format!("{path}.{name}")
        }
    };
    for field in &object.fields {
        let risk = if field.is_droppable {
            Risk::Stale
        } else {
            risk
        };
        let worst = fields.entry(member(&field.name)).or_insert(risk);
        *worst = risk.max(*worst);
    }
    for (name, node) in &object.inner {
        let path = if object.is_struct() {
            member(name)
        } else {
            format!("{path}[]")
        };
        collect(node, &path, risk.max(Risk::Misplaced), fields);
    }
}
