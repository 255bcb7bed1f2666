//! Suggestions ("did you mean") for unknown names, and lists of valid names.

/// Returns the valid word with the smallest edit distance to `word`, if that is small enough.
pub(crate) fn nearest<'a>(word: &str, valid: &[&'a str]) -> Option<&'a str> {
    let lower = word.to_lowercase();
    let mut nearest = None;
    let mut least = usize::MAX;
    for candidate in valid {
        let steps = strsim::osa_distance(&lower, candidate);
        let most = lower.chars().count().max(candidate.chars().count()) / 3;
        if steps <= most && steps < least {
            (nearest, least) = (Some(*candidate), steps);
        }
    }
    nearest
}

/// `` `a`, `b` and `c` ``.
pub(crate) fn list(words: &[impl AsRef<str>]) -> String {
    let mut list = String::new();
    for (at, word) in words.iter().enumerate() {
        let gap = match at {
            0 => "",
            _ if at + 1 < words.len() => ", ",
            _ => " and ",
        };
        list.push_str(&format!("{gap}`{}`", word.as_ref()));
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_near_words_are_proposed() {
        let valid = ["mailbox", "overflow", "timeout"];
        assert_eq!(nearest("mailbx", &valid), Some("mailbox"));
        assert_eq!(nearest("Timeout", &valid), Some("timeout"));
        assert_eq!(nearest("tiemout", &valid), Some("timeout"));
        assert_eq!(nearest("banana", &valid), None);
    }

    #[test]
    fn lists_read_as_prose() {
        assert_eq!(list(&["a"]), "`a`");
        assert_eq!(list(&["a", "b", "c"]), "`a`, `b` and `c`");
    }
}
