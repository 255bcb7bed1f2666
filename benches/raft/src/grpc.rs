//! The parts of gRPC and Protocol Buffers that two calls of etcd need.

/// The bytes before a message: a flag for compression, and the length.
const PREFIX: usize = 5;

/// Encodes a message whose fields, numbered from 1, are byte strings.
pub fn encode(fields: &[&[u8]]) -> Vec<u8> {
    let mut frame = vec![0; PREFIX];
    for (number, field) in (1..).zip(fields) {
        frame.push(number << 3 | 2);
        let mut length = field.len();
        while length >= 0x80 {
            frame.push(length as u8 | 0x80);
            length >>= 7;
        }
        frame.push(length as u8);
        frame.extend_from_slice(field);
    }
    let length = (frame.len() - PREFIX) as u32;
    frame[1..PREFIX].copy_from_slice(&length.to_be_bytes());
    frame
}

/// Returns the integer at a path of field numbers through nested messages.
pub fn integer(frame: &[u8], mut path: &[u64]) -> Option<u64> {
    let mut rest = frame.get(PREFIX..)?;
    loop {
        let (tag, value) = (varint(&mut rest)?, varint(&mut rest)?);
        match (tag & 7, tag >> 3 == *path.first()?) {
            (0, true) => return Some(value),
            (0, false) => {}
            (2, true) => (rest, path) = (rest.get(..value as usize)?, &path[1..]),
            (2, false) => rest = rest.get(value as usize..)?,
            _ => return None,
        }
    }
}

fn varint(rest: &mut &[u8]) -> Option<u64> {
    let last = rest.iter().position(|byte| *byte < 0x80)?;
    let bytes = rest.split_off(..=last)?.iter();
    Some(bytes.rfold(0, |value, byte| value << 7 | u64::from(byte & 0x7f)))
}
