//! The items of MessagePack, and the framing of a message's fields.

use rmp::Marker;

pub const NIL: &[u8] = &[0xc0];

/// A whole value, or the start of a list or a map with its length.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Item<'a> {
    /// The content of a string.
    Text(&'a [u8]),
    /// All bytes of any other value without parts.
    Atom(&'a [u8]),
    List(usize),
    Map(usize),
}

#[inline]
pub fn read_item<'a>(bytes: &mut &'a [u8]) -> Option<Item<'a>> {
    use Marker::*;

    let start = *bytes;
    let text = |length, bytes: &mut &'a [u8]| bytes.split_off(..length).map(Item::Text);
    let length = match Marker::from_u8(*bytes.split_off_first()?) {
        FixMap(length) => return Some(Item::Map(length.into())),
        Map16 => return read_length(bytes, 2).map(Item::Map),
        Map32 => return read_length(bytes, 4).map(Item::Map),
        FixArray(length) => return Some(Item::List(length.into())),
        Array16 => return read_length(bytes, 2).map(Item::List),
        Array32 => return read_length(bytes, 4).map(Item::List),
        FixStr(length) => return text(length.into(), bytes),
        Str8 => return text(read_length(bytes, 1)?, bytes),
        Str16 => return text(read_length(bytes, 2)?, bytes),
        Str32 => return text(read_length(bytes, 4)?, bytes),
        FixPos(_) | FixNeg(_) | Null | True | False | Reserved => 0,
        U8 | I8 => 1,
        U16 | I16 => 2,
        U32 | I32 | F32 => 4,
        U64 | I64 | F64 => 8,
        Bin8 => read_length(bytes, 1)?,
        Bin16 => read_length(bytes, 2)?,
        Bin32 => read_length(bytes, 4)?,
        // An extension has one more byte, for its type.
        Ext8 => read_length(bytes, 1)? + 1,
        Ext16 => read_length(bytes, 2)? + 1,
        Ext32 => read_length(bytes, 4)?.checked_add(1)?,
        FixExt1 => 1 + 1,
        FixExt2 => 2 + 1,
        FixExt4 => 4 + 1,
        FixExt8 => 8 + 1,
        FixExt16 => 16 + 1,
    };
    bytes.split_off(..length)?;
    Some(Item::Atom(passed(start, bytes)))
}

fn read_length(bytes: &mut &[u8], width: usize) -> Option<usize> {
    big_endian(bytes.split_off(..width)?).try_into().ok()
}

#[inline]
pub fn big_endian(digits: &[u8]) -> u64 {
    digits
        .iter()
        .fold(0, |number, digit| number << 8 | u64::from(*digit))
}

/// Returns the part of `start` that comes before `rest`.
#[inline]
pub fn passed<'a>(start: &'a [u8], rest: &[u8]) -> &'a [u8] {
    &start[..start.len() - rest.len()]
}

/// Passes one value with all its parts, and returns the number of its maps.
pub fn skip_value(bytes: &mut &[u8]) -> Option<usize> {
    let mut left = 1_usize;
    let mut maps = 0;
    while left > 0 {
        left -= 1;
        match read_item(bytes)? {
            Item::List(length) => left = left.checked_add(length)?,
            Item::Map(length) => {
                left = left.checked_add(length.checked_mul(2)?)?;
                maps += 1;
            }
            Item::Text(_) | Item::Atom(_) => {}
        }
    }
    Some(maps)
}

/// Reads the name of a message's variant, or of one of its fields.
#[inline]
pub fn read_name<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::from(*bytes.split_off_first()?);
    bytes.split_off(..length)
}

/// Reads the name and the value of a field of a message's variant.
#[inline]
pub fn read_field<'a>(bytes: &mut &'a [u8]) -> Option<(&'a [u8], &'a [u8])> {
    let name = read_name(bytes)?;
    let length = u32::from_le_bytes(bytes.split_off(..4)?.try_into().ok()?);
    Some((name, bytes.split_off(..length as usize)?))
}

/// Appends a field of a message's variant. Its name has at most 255 bytes.
pub fn write_field(name: &[u8], out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    out.push(name.len() as u8);
    out.extend_from_slice(name);
    out.extend([0; 4]);
    let start = out.len();
    write(out);
    // A message has at most 16 MiB.
    let length = (out.len() - start) as u32;
    out[start - 4..start].copy_from_slice(&length.to_le_bytes());
}

/// Appends the start of a list or a map, given its markers for lengths of 4 and of 16 bits.
pub fn write_length([short, long]: [u8; 2], length: usize, out: &mut Vec<u8>) {
    if length < 16 {
        out.push(short + length as u8);
    } else if let Ok(length) = u16::try_from(length) {
        out.push(long);
        out.extend(length.to_be_bytes());
    } else {
        out.push(long + 1);
        out.extend((length as u32).to_be_bytes());
    }
}

/// Adds bytes to a hash. Receipts store such hashes, so no step may change.
#[inline]
pub fn hash(seed: u64, bytes: &[u8]) -> u64 {
    let start = join(seed, bytes.len() as u64);
    bytes.chunks(8).map(big_endian).fold(start, join)
}

#[inline]
pub fn join(first: u64, second: u64) -> u64 {
    let mixed = first.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ second;
    let mixed = (mixed ^ (mixed >> 32)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed ^ (mixed >> 29)
}
