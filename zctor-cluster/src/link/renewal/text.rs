//! The text of a certificate, a key or a `.creds` file, however it was saved or pasted.

use std::fmt::Display;
use std::fs::File;
use std::hash::{Hash, Hasher};
use std::io::Read;
use std::path::Path;

use crate::link::typed::trimmed;
use crate::link::{LinkError, LinkErrorKind};

const MAX_LENGTH: usize = 1 << 20;
pub(in crate::link) const BEGIN_IN_BASE64: &str = "LS0tLS1CRUdJTi";

/// The purpose of a text, for errors.
#[derive(Clone, Copy)]
pub(in crate::link) struct Role {
    pub(in crate::link) name: &'static str,
    /// The function that takes the text itself.
    pub(in crate::link) from_text: &'static str,
}

/// ASCII text with clean lines, and the name that errors give it. Errors never quote the text,
/// which may be a key.
pub(in crate::link) struct Text {
    pub(in crate::link) name: String,
    pub(in crate::link) lines: String,
}

impl Text {
    pub(super) fn read(role: Role, path: &Path) -> Result<Self, LinkError> {
        let (text, Role { name, from_text }) = (path.to_string_lossy(), role);
        if text.contains("-----BEGIN") {
            return Err(invalid(
                name,
                format!("is PEM text and not a path: use `{from_text}`"),
            ));
        }
        if text.contains(BEGIN_IN_BASE64) {
            let problem =
                format!("is PEM text in base64 and not a path: decode it, and use `{from_text}`");
            return Err(invalid(name, problem));
        }
        let name = match looks_secret(trimmed(&text)) {
            true => format!("{name} `{text:.8}…`"),
            false => format!("{name} `{text:.300}`"),
        };
        let hint = match trimmed(&text) == text {
            true => "",
            false => "; its path begins or ends with a space, a line break or a quote",
        };
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(MAX_LENGTH as u64 + 1).read_to_end(&mut bytes))
            .map_err(|error| invalid(&name, format!("cannot be read: {error}{hint}")))?;
        Self::new(&name, &bytes)
    }

    pub(in crate::link) fn new(name: &str, bytes: &[u8]) -> Result<Self, LinkError> {
        if bytes.len() > MAX_LENGTH {
            return Err(invalid(name, "is longer than the limit of 1 MiB"));
        }
        if matches!(bytes, [0x30, 0x81..=0x83, ..] | [0x30, _, 0x02, 0x01, ..]) {
            let problem = "is DER or PKCS #12: convert it to PEM with `openssl x509 -inform der`, \
                           `openssl pkey -inform der` or `openssl pkcs12 -noenc`";
            return Err(invalid(name, problem));
        }
        // PEM is ASCII. Without other bytes, byte order marks are gone and UTF-16 is ASCII too.
        let ascii = bytes.iter().filter(|byte| matches!(byte, 1..0x80));
        let text = unescape(ascii.map(|&byte| char::from(byte)));
        // YAML indents, `cat` joins two lines if a file has no last line end, and a shell turns
        // each line end of an unquoted variable into a space.
        let text = text
            .replace("-----BEGIN", "\n-----BEGIN")
            .replace("-----END", "\n-----END");
        let parts = text.split(['\r', '\n']).flat_map(split_marker);
        let lines = parts.map(str::trim).filter(|line| !line.is_empty());
        Ok(Self {
            name: name.to_owned(),
            lines: lines.flat_map(|line| [line, "\n"]).collect(),
        })
    }

    /// Returns true if the text is probably the path of the file that has the real text.
    pub(in crate::link) fn is_path(&self) -> bool {
        let endings = [".pem\n", ".crt\n", ".cer\n", ".key\n", ".creds\n"];
        let has_ending = endings.iter().any(|it| self.lines.ends_with(it));
        self.lines.lines().count() == 1 && (has_ending || self.lines.starts_with(['/', '.']))
    }

    pub(in crate::link) fn error(&self, problem: impl Display) -> LinkError {
        invalid(&self.name, problem)
    }
}

impl Hash for Text {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.lines.hash(state);
    }
}

/// Returns true for the body of a key, a JWT or a seed of NATS without the lines around it.
fn looks_secret(text: &str) -> bool {
    let is_base64 = |it: char| it.is_ascii_alphanumeric() || "+/=\\\r\n ".contains(it);
    let is_key = (text.starts_with('M') || text.starts_with("SU")) && text.chars().all(is_base64);
    text.len() >= 58 && (is_key || text.starts_with("eyJ"))
}

/// Undoes the escapes of JSON and of environment variables, also doubled ones. Neither PEM nor a
/// `.creds` file has a backslash of its own.
fn unescape(letters: impl Iterator<Item = char>) -> String {
    let mut after_backslash = false;
    let unescaped = letters.filter_map(|letter| {
        match (
            std::mem::replace(&mut after_backslash, letter == '\\'),
            letter,
        ) {
            (_, '\\') => None,
            (true, 'n' | 'r' | 't') => Some('\n'),
            _ => Some(letter),
        }
    });
    unescaped.collect()
}

/// Splits a line after the `-----BEGIN …-----` or `-----END …-----` that it begins with.
fn split_marker(line: &str) -> [&str; 2] {
    const DASHES: &str = "-----";
    let is_marker = line.starts_with("-----BEGIN") || line.starts_with("-----END");
    match line.match_indices(DASHES).nth(1).filter(|_| is_marker) {
        Some((at, _)) => line.split_at(at + DASHES.len()).into(),
        None => [line, ""],
    }
}

fn invalid(name: &str, problem: impl Display) -> LinkError {
    LinkError::new(LinkErrorKind::Config, format!("{name} {problem}"))
}
