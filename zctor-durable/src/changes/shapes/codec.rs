//! [`Codec`]: runs a program's real decoders and encoders on [`Data`].

use zctor::extend::guard::{catch, plain};
use zctor_codec::HeldReply;

use super::data::Data;
use super::observed::{Program, StoredTypes};
use crate::backend::records::StateRow;
use crate::backend::table::layout::Table;
use crate::format::repack::Repack;

/// The first byte of an encoded reply.
pub(super) const ANSWER: u8 = 0;
pub(super) const ERROR: u8 = 1;

pub(super) enum Codec<'a> {
    Key(&'a StoredTypes),
    State(&'a StoredTypes),
    /// With the tag of the variant. Its value is a map of its fields.
    Message(&'a Program, &'a str),
    Reply(HeldReply, u8),
    /// Its value is a map of some of its columns.
    Row(&'a Table, Vec<(&'static str, Repack)>),
}

impl Codec<'_> {
    /// Returns true if the encoding identifies a state or a repeated request, so that a set's order matters.
    pub(super) fn is_identity(&self) -> bool {
        match self {
            Codec::Key(_) => true,
            Codec::Message(program, tag) => !program.is_query(tag),
            _ => false,
        }
    }

    /// Decodes a value from MessagePack, and returns it as the program writes it.
    pub(super) fn echo(&self, value: &Data) -> Result<Data, String> {
        let echo = || match self {
            Codec::Key(stored) => repacked(stored.repack_key, value),
            Codec::State(stored) => repacked(stored.repack_state, value),
            Codec::Message(program, tag) => echo_message(program, tag, value),
            Codec::Reply(reply, first) => {
                let mut written = Vec::new();
                let bytes = [vec![*first], value.pack()?].concat();
                reply
                    .reencode(&bytes, &mut written)
                    .map_err(|error| error.to_string())?;
                Data::unpack(written.get(1..).unwrap_or_default())
            }
            Codec::Row(_, columns) => {
                let mut row = value.clone();
                for (name, repack) in columns {
                    let name = Data::text(name);
                    if let Some(cell) = value.get(&name) {
                        row = row.with(&name, &repacked(*repack, cell)?);
                    }
                }
                Ok(row)
            }
        };
        catch(echo).flatten()
    }

    /// Returns a value as a sample for the file.
    pub(super) fn write(&self, value: &Data) -> Result<String, String> {
        let write = || match self {
            Codec::Key(stored) => Ok(Data::Text((stored.key_text)(&value.pack()?)?).to_string()),
            Codec::State(stored) => (stored.state_text)(&value.pack()?),
            _ => Ok(self.echo(value)?.to_string()),
        };
        catch(write).flatten()
    }

    /// Reads a sample as the program would from a store, and returns what it would write back.
    pub(super) fn read(&self, version: Option<u32>, sample: &str) -> Result<Data, String> {
        let value = Data::parse(sample)?;
        let read = || match self {
            Codec::Key(stored) => {
                (stored.check_key)(value.as_text().unwrap_or_default()).map(|()| value)
            }
            Codec::State(stored) => {
                let row = StateRow {
                    version: version.unwrap_or(1),
                    json: sample.into(),
                };
                Data::parse(&(stored.reload)(&row)?)
            }
            _ => {
                // A default skips the validation of its type, until it is written and read.
                let written = self.echo(&value)?;
                let again = self.echo(&written);
                again.map_err(|error| {
                    format!("it becomes {written}, which could not be loaded again: {error}")
                })?;
                Ok(written)
            }
        };
        catch(read).flatten().map_err(|error| plain(&error))
    }
}

fn repacked(repack: Repack, value: &Data) -> Result<Data, String> {
    Data::unpack(&repack(&value.pack()?).map_err(|error| error.to_string())?)
}

/// Fails with serde's errors for a struct, so that a message is explored like one.
fn echo_message(program: &Program, tag: &str, fields: &Data) -> Result<Data, String> {
    let names = fields.names();
    if !matches!(fields, Data::Map(entries) if entries.len() == names.len()) {
        return Err(format!("invalid type: {fields}, expected struct {tag}"));
    }
    let repeated = (1..names.len()).find(|at| names[..*at].contains(&names[*at]));
    let distinct = &fields.entries()[..repeated.unwrap_or(names.len())];
    let echo = match (program.repack)(&pack_message(tag, distinct)?) {
        Ok((bytes, _)) => unpack_message(&bytes),
        Err(error) if error.contains("the sender's version does not have it") => Err(format!(
            "missing field `{}`",
            error.split('`').nth(1).unwrap_or_default()
        )),
        Err(error) => return Err(error),
    };
    let is_known = |name: &&str| {
        echo.as_ref()
            .map_or(true, |echo| echo.names().contains(name))
    };
    match repeated.map(|at| names[at]).filter(is_known) {
        Some(name) => Err(format!("duplicate field `{name}`")),
        None => echo,
    }
}

/// Lays a message out as `zctor-codec/src/message.rs` describes.
pub(super) fn pack_message(tag: &str, fields: &[(Data, Data)]) -> Result<Vec<u8>, String> {
    let with_length = |name: &str| match u8::try_from(name.len()) {
        Ok(length) => Ok([&[length], name.as_bytes()].concat()),
        Err(_) => Err("a name is too long"),
    };
    let mut bytes = with_length(tag)?;
    for (name, value) in fields {
        let value = value.pack()?;
        bytes.extend(with_length(name.as_text().unwrap_or_default())?);
        bytes.extend((value.len() as u32).to_le_bytes());
        bytes.extend(value);
    }
    Ok(bytes)
}

pub(super) fn unpack_message(bytes: &[u8]) -> Result<Data, String> {
    let mut fields = Vec::new();
    for (name, value) in zctor_codec::fields_of(bytes).ok_or("it is not a message")? {
        // A name that is not UTF-8 has the marks of defaults.
        if let Ok(name) = str::from_utf8(name) {
            fields.push((Data::text(name), Data::unpack(value)?));
        }
    }
    Ok(Data::Map(fields))
}
