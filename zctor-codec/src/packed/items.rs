//! The items of MessagePack, and the framing of a message's fields.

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
    let start = *bytes;
    let marker = *bytes.split_off_first()?;
    let length = match marker {
        0x80..=0x8f => return Some(Item::Map((marker - 0x80).into())),
        0xde | 0xdf => return read_length(bytes, marker - 0xdd).map(Item::Map),
        0x90..=0x9f => return Some(Item::List((marker - 0x90).into())),
        0xdc | 0xdd => return read_length(bytes, marker - 0xdb).map(Item::List),
        0xa0..=0xbf => {
            return bytes
                .split_off(..usize::from(marker - 0xa0))
                .map(Item::Text);
        }
        0xd9..=0xdb => {
            let length = read_length(bytes, marker - 0xd9)?;
            return bytes.split_off(..length).map(Item::Text);
        }
        0x00..=0x7f | 0xc0..=0xc3 | 0xe0..=0xff => 0,
        0xc4..=0xc6 => read_length(bytes, marker - 0xc4)?,
        0xc7..=0xc9 => read_length(bytes, marker - 0xc7)?.checked_add(1)?,
        0xca..=0xd3 => 1 << (marker & 3),
        0xd4..=0xd8 => 1 + (1 << (marker - 0xd4)),
    };
    bytes.split_off(..length)?;
    Some(Item::Atom(passed(start, bytes)))
}

fn read_length(bytes: &mut &[u8], log_width: u8) -> Option<usize> {
    big_endian(bytes.split_off(..1_usize << log_width)?)
        .try_into()
        .ok()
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
