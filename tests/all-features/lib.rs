//! Empty: the manifest turns on the features of the other crates.
