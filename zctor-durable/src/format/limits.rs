//! The limits on the sizes of stored values.

/// The most bytes of an encoded state, message or reply.
pub(crate) const MAX_BYTES: usize = 16 << 20;
/// The most bytes of a request's ID, and of a timer's name.
pub(crate) const MAX_NAME: usize = 255;

pub(crate) fn check_size(what: &str, bytes: usize) -> Result<(), String> {
    if bytes <= MAX_BYTES {
        return Ok(());
    }
    Err(format!(
        "{what} has {bytes} bytes, and the limit is {MAX_BYTES}; keep large values elsewhere, or \
         divide them among several keys"
    ))
}

/// PostgreSQL stores no NUL in a text, and indexes only short ones.
pub(crate) fn check_name(what: &str, name: &str) -> Result<(), String> {
    if name.len() > MAX_NAME {
        return Err(format!(
            "{what} has {} bytes, and the limit is {MAX_NAME}",
            name.len()
        ));
    }
    if name.contains('\0') {
        return Err(format!(
            "{what} has a NUL character, which cannot be stored"
        ));
    }
    Ok(())
}
