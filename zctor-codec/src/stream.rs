//! Stored values that are too large to be in memory both as a value and as bytes.
//!
//! The format is the same as for [`encode_value`](crate::encode_value) and
//! [`decode_stored`](crate::decode_stored).

use std::io::{self, BufReader, BufWriter, Read, Seek, SeekFrom, Write};
use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::extend::guard::{catch, dispose};

use crate::bounded::{self, Dialect};
use crate::budget::Budget;
use crate::description::Described;
use crate::error::{CodecError, REFUSED_COPIES};
use crate::lossless::{Checks, Lossless};
use crate::read_back::unpack_sealed;

/// Like [`encode_value`](crate::encode_value), but writes the bytes as they are encoded, and
/// refuses a tuple whose fields `T` would misplace.
///
/// # Errors
///
/// Returns an error of `out` unchanged. After an error, `out` may have a part of the value.
pub fn write_stored<T: Serialize + DeserializeOwned>(
    value: &T,
    out: &mut dyn Write,
) -> io::Result<()> {
    let checks = Checks::new(Some(Described::of::<T, true>()));
    let mut out = BufWriter::new(out);
    let checked = Lossless::<_, true>::new(value, &checks);
    match rmp_serde::encode::write_named(&mut out, &checked) {
        Ok(()) => out.into_inner().map(drop).map_err(io::Error::from),
        Err(rmp_serde::encode::Error::InvalidValueWrite(error)) => Err(error.into()),
        Err(error) => Err(io::Error::other(CodecError::new(error))),
    }
}

/// Like [`decode_stored`](crate::decode_stored) for the rest of `input`, but decodes the bytes as
/// they are read, and checks a seal.
///
/// A hand-written `Deserialize` may borrow from its input, for example through `&str`, and a stream
/// cannot lend its bytes. So if decoding the stream fails, this function reads all bytes into
/// memory, and decodes them again. The check of a seal needs all bytes too.
///
/// # Errors
///
/// Returns an error of `input` unchanged, and an error of decoding as `InvalidData`.
pub fn read_stored<T: Serialize + DeserializeOwned>(
    input: &mut (impl Read + Seek),
) -> io::Result<T> {
    let start = input.stream_position()?;
    if Described::of::<T, true>().is_plain()
        && let Some(value) = decode_stream(input)?
    {
        return Ok(value);
    }
    let mut bytes = Vec::new();
    input.seek(SeekFrom::Start(start))?;
    input.read_to_end(&mut bytes)?;
    unpack_sealed(&bytes, &Budget::unlimited().strict(true))
        .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Returns `None` unless the result is the value that `decode_stored` would return.
fn decode_stream<T: DeserializeOwned>(input: &mut dyn Read) -> io::Result<Option<T>> {
    let mut input = BufReader::new(Fused { input, error: None });
    let refused_before = REFUSED_COPIES.get();
    let decoded = catch(|| {
        let format = &mut rmp_serde::Deserializer::new(&mut input);
        let budget = Budget::unlimited().strict(true);
        bounded::decode::<_, false>(PhantomData::<T>, format, Dialect::Evolvable, &budget)
    });
    // An untagged enum ignores a refusal and tries its next variant, so even a value can be wrong.
    let is_exact = REFUSED_COPIES.get() == refused_before;
    // The reader may verify checksums, so the bytes after the value are read too.
    io::copy(&mut input, &mut io::sink())?;
    match (decoded, input.into_inner().error) {
        (Ok(Ok(value)), None) if is_exact => Ok(Some(value)),
        (decoded, error) => {
            dispose(decoded);
            error.map_or(Ok(None), Err)
        }
    }
}

/// A reader that ends at its first error and keeps that error, of which serde would keep only the
/// message.
struct Fused<'a> {
    input: &'a mut dyn Read,
    error: Option<io::Error>,
}

impl Read for Fused<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.error.is_some() {
            return Ok(0);
        }
        match self.input.read(out) {
            Err(error) if error.kind() != io::ErrorKind::Interrupted => {
                self.error = Some(error);
                Ok(0)
            }
            result => result,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::fmt::Debug;
    use std::io::Cursor;
    use std::net::IpAddr;

    use serde::{Deserialize, Deserializer};

    use super::*;
    use crate::{decode_stored, encode_value};

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Label {
        Number(u8),
        Short(#[serde(deserialize_with = "borrow")] String),
        Long(String),
    }

    fn borrow<'de, D: Deserializer<'de>>(input: D) -> Result<String, D::Error> {
        <&str>::deserialize(input).map(str::to_owned)
    }

    fn streamed<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
        decode_stream(&mut &*bytes).unwrap()
    }

    fn round_trip<T: Debug + PartialEq + Serialize + DeserializeOwned>(value: &T) -> Vec<u8> {
        let (mut written, mut encoded) = (Vec::new(), Vec::new());
        write_stored(value, &mut written).unwrap();
        encode_value(value, &mut encoded).unwrap();
        assert_eq!(written, encoded);
        let mut input = Cursor::new([b"head", &written[..]].concat());
        input.set_position(4);
        assert_eq!(read_stored::<T>(&mut input).unwrap(), *value);
        written
    }

    #[test]
    fn owned_value_is_decoded_from_the_stream() {
        let value = (
            BTreeMap::from([(u128::MAX, Some("x".repeat(100_000))), (0, None)]),
            IpAddr::from([127, 0, 0, 1]),
            Label::Number(1),
        );
        let bytes = round_trip(&value);
        assert_eq!(streamed(&bytes), Some(value));
    }

    #[test]
    fn untagged_variant_that_borrows_is_not_skipped() {
        let bytes = round_trip(&Label::Short("a".to_owned()));
        assert_eq!(streamed::<Label>(&bytes), None);
    }

    #[test]
    fn cut_input_fails_like_decode_stored() {
        let bytes = round_trip(&vec!["one".to_owned(), "two".to_owned()]);
        for part in (0..bytes.len()).map(|length| &bytes[..length]) {
            let error = read_stored::<Vec<String>>(&mut Cursor::new(part)).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidData);
            let expected = decode_stored::<Vec<String>>(part).unwrap_err();
            assert_eq!(error.to_string(), expected.to_string());
        }
    }

    struct Broken;

    impl Read for Broken {
        fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
            Err(io::ErrorKind::PermissionDenied.into())
        }
    }

    #[test]
    fn error_of_the_reader_is_returned_even_after_the_value() {
        let bytes = round_trip(&"one".to_owned());
        for length in 0..=bytes.len() {
            let error = decode_stream::<String>(&mut bytes[..length].chain(Broken)).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::PermissionDenied);
        }
    }

    #[test]
    fn error_of_the_writer_is_returned() {
        for length in [10, 100_000] {
            let error = write_stored(&"x".repeat(length), &mut &mut [0; 4][..]).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::WriteZero);
        }
    }
}
