//! A serializer from one field to its cell.

use std::fmt::{self, Display};

use serde::ser::{self, Impossible, Serialize, Serializer};
use zctor::extend::guard::plain;

use super::json::{self, NUL};
use crate::backend::table::layout::Column;
use crate::backend::table::text::{DAY, SECOND, parse_time, parse_uuid};
use crate::backend::table::value::{Float, Type, Value};

const TOO_LARGE: &str = "the number is above `i64::MAX`, the limit of `bigint`; store it as a string, or cast it to `i64`";
const NOT_FINITE: &str = "the number is NaN or infinite; use an `Option`, or check the number";
const BAD_TIME: &str = "the time is not in the years 1 to 9999; use `None` for \"never\"";
const NESTED_NULL: &str = "`Some(None)` would be read as `None`; use an enum";

/// Returns a cell that the column holds on each store.
pub(super) fn cell<T: Serialize>(column: &Column, value: &T) -> Result<Value, String> {
    let Column {
        of, is_nullable, ..
    } = *column;
    let cell = Encoder { of, is_nullable }.encode(value);
    cell.and_then(|cell| check(of, cell))
        .map_err(|stop| stop.to_string())
}

fn check(of: Type, cell: Value) -> Encoded {
    match (of, &cell) {
        _ if cell == Value::Null || of.holds(&cell) => Ok(cell),
        (Type::Text, Value::Text(_)) => Err(NUL.into()),
        (Type::Real | Type::Double, Value::Float(_)) => Err(NOT_FINITE.into()),
        (_, Value::Time(_)) => Err(BAD_TIME.into()),
        _ => Err(Stop::Mismatch),
    }
}

type Encoded<T = Value> = Result<T, Stop>;

#[derive(Debug)]
enum Stop {
    /// The value is a variant with fields, which is written as JSON.
    Variant,
    Mismatch,
    Refused(String),
}

impl From<&str> for Stop {
    fn from(reason: &str) -> Stop {
        Stop::Refused(reason.to_owned())
    }
}

impl Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Stop::Refused(reason) => reason,
            Stop::Variant | Stop::Mismatch => "the value has another type than the column; make `Serialize` write what `Deserialize` asks for",
        })
    }
}

impl std::error::Error for Stop {}

impl ser::Error for Stop {
    fn custom<T: Display>(error: T) -> Stop {
        Stop::Refused(format!(
            "the value cannot be serialized ({}); check it before it is written",
            plain(&error)
        ))
    }
}

#[derive(Clone, Copy)]
struct Encoder {
    of: Type,
    /// True until the `Some` of a nullable column is passed.
    is_nullable: bool,
}

impl Encoder {
    fn required(of: Type) -> Encoder {
        Encoder {
            of,
            is_nullable: false,
        }
    }

    fn encode<T: Serialize + ?Sized>(self, value: &T) -> Encoded {
        let json = || json::encode(value).map(Value::Text).map_err(Stop::Refused);
        if self.of == Type::Jsonb && !self.is_nullable {
            return json();
        }
        match (self.of, value.serialize(self)) {
            (Type::Text | Type::Jsonb, Err(Stop::Variant)) | (Type::Jsonb, Err(Stop::Mismatch)) => {
                json()
            }
            (_, cell) => cell,
        }
    }

    fn expect<T>(self, of: Type, value: T) -> Encoded<T> {
        (self.of == of).then_some(value).ok_or(Stop::Mismatch)
    }
}

macro_rules! integers {
    ($($method:ident($type:ty))*) => {$(
        fn $method(self, number: $type) -> Encoded {
            self.serialize_i64(number.into())
        }
    )*};
}

macro_rules! stops {
    ($($method:ident($($unused:ty),*) -> $ok:ty: $stop:ident,)*) => {$(
        fn $method(self, $(_: $unused),*) -> Encoded<$ok> {
            Err(Stop::$stop)
        }
    )*};
}

type Never = Impossible<Value, Stop>;

impl Serializer for Encoder {
    type Ok = Value;
    type Error = Stop;
    type SerializeSeq = Bytes;
    type SerializeTuple = Bytes;
    type SerializeStruct = Micros;
    type SerializeMap = Never;
    type SerializeTupleStruct = Never;
    type SerializeTupleVariant = Never;
    type SerializeStructVariant = Never;

    integers! {
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32)
    }

    stops! {
        serialize_unit() -> Value: Mismatch,
        serialize_unit_struct(&str) -> Value: Mismatch,
        serialize_map(Option<usize>) -> Never: Mismatch,
        serialize_tuple_struct(&str, usize) -> Never: Mismatch,
        serialize_tuple_variant(&str, u32, &str, usize) -> Never: Variant,
        serialize_struct_variant(&str, u32, &str, usize) -> Never: Variant,
    }

    fn serialize_bool(self, value: bool) -> Encoded {
        Ok(Value::Boolean(value))
    }

    fn serialize_i64(self, number: i64) -> Encoded {
        Ok(Value::Integer(number))
    }

    fn serialize_u64(self, number: u64) -> Encoded {
        self.serialize_i64(number.try_into().map_err(|_| TOO_LARGE)?)
    }

    // Adding zero removes the sign of -0.0, which SQLite would not keep.
    fn serialize_f32(self, number: f32) -> Encoded {
        Ok(Value::Float(Float(f64::from(number) + 0.0)))
    }

    fn serialize_f64(self, number: f64) -> Encoded {
        self.expect(Type::Double, Value::Float(Float(number + 0.0)))
    }

    fn serialize_char(self, value: char) -> Encoded {
        self.serialize_str(value.encode_utf8(&mut [0; 4]))
    }

    fn serialize_str(self, text: &str) -> Encoded {
        let time = || parse_time(text).ok_or(BAD_TIME);
        match self.of {
            Type::Text => Ok(Value::Text(text.to_owned())),
            Type::Uuid => parse_uuid(text).map(Value::Uuid).ok_or(Stop::Mismatch),
            Type::Timestamptz | Type::Timestamp => Ok(Value::Time(time()?)),
            Type::Date => Ok(Value::Time(time()?.div_euclid(DAY) * DAY)),
            _ => Err(Stop::Mismatch),
        }
    }

    fn serialize_bytes(self, bytes: &[u8]) -> Encoded {
        Ok(Value::Bytes(bytes.to_vec()))
    }

    fn serialize_none(self) -> Encoded {
        Ok(self.is_nullable.then_some(Value::Null).ok_or(NESTED_NULL)?)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Encoded {
        Encoder::required(self.of).encode(value)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &str, value: &T) -> Encoded {
        self.encode(value)
    }

    fn serialize_unit_variant(self, _: &str, _: u32, variant: &str) -> Encoded {
        self.serialize_str(variant)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &str,
        _: u32,
        _: &str,
        _: &T,
    ) -> Encoded {
        Err(Stop::Variant)
    }

    fn serialize_seq(self, length: Option<usize>) -> Encoded<Bytes> {
        self.serialize_tuple(length.unwrap_or(0))
    }

    fn serialize_tuple(self, length: usize) -> Encoded<Bytes> {
        self.expect(Type::Bytea, Bytes(Vec::with_capacity(length)))
    }

    fn serialize_struct(self, _: &str, _: usize) -> Encoded<Micros> {
        self.expect(Type::Timestamptz, Micros(0))
    }
}

fn integer<T: Serialize + ?Sized>(value: &T) -> Encoded<i64> {
    match value.serialize(Encoder::required(Type::Bigint))? {
        Value::Integer(number) => Ok(number),
        _ => Err(Stop::Mismatch),
    }
}

/// Collects a `Vec<u8>` or an array.
struct Bytes(Vec<u8>);

macro_rules! collect_bytes {
    ($($trait:ident),*) => {$(
        impl ser::$trait for Bytes {
            type Ok = Value;
            type Error = Stop;

            fn serialize_element<T: Serialize + ?Sized>(&mut self, byte: &T) -> Encoded<()> {
                self.0.push(integer(byte)?.try_into().map_err(|_| Stop::Mismatch)?);
                Ok(())
            }

            fn end(self) -> Encoded {
                Ok(Value::Bytes(self.0))
            }
        }
    )*};
}

collect_bytes!(SerializeSeq, SerializeTuple);

/// Adds the two fields of a `SystemTime`.
struct Micros(i64);

impl ser::SerializeStruct for Micros {
    type Ok = Value;
    type Error = Stop;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) -> Encoded<()> {
        self.0 = self.0.saturating_add(match name {
            "secs_since_epoch" => integer(value)?.saturating_mul(SECOND),
            "nanos_since_epoch" => integer(value)? / 1_000,
            _ => return Err(Stop::Mismatch),
        });
        Ok(())
    }

    fn end(self) -> Encoded {
        Ok(Value::Time(self.0))
    }
}
