//! Standard types that need no check, and whose drops run none of the user's code.

use syn::{GenericArgument, PathArguments, Type};

/// Returns true for a type that consists of [`PLAIN`] names. If the user gives such a name to a type
/// that is not `Send`, the compiler reports it at each use.
pub(crate) fn is_plain(ty: &Type) -> bool {
    match ty {
        Type::Array(array) => is_plain(&array.elem),
        Type::Tuple(tuple) => tuple.elems.iter().all(is_plain),
        Type::Path(path) if path.qself.is_none() => path.path.segments.iter().all(|segment| {
            PLAIN.contains(&segment.ident.to_string().as_str()) && are_plain(&segment.arguments)
        }),
        _ => false,
    }
}

fn are_plain(arguments: &PathArguments) -> bool {
    let PathArguments::AngleBracketed(list) = arguments else {
        return arguments.is_none();
    };
    let mut all = list.args.iter();
    all.all(|argument| matches!(argument, GenericArgument::Type(ty) if is_plain(ty)))
}

/// Types of the standard library that are `Send` and `Sync` if their arguments are.
const PLAIN: &[&str] = &[
    "bool", "char", "f32", "f64", "i8", "i16", "i32", "i64", "i128", "isize", "u8", "u16", "u32",
    "u64", "u128", "usize", "str", "String", "Duration", "Instant", "PathBuf", "Arc", "Box",
    "Option", "Vec", "VecDeque", "HashMap", "HashSet", "BTreeMap", "BTreeSet",
];
