//! The values of a row in PostgreSQL's formats.

use std::error::Error;

use bytes::{BufMut, BytesMut};
use tokio_postgres::types::{FromSql, IsNull, ToSql, Type as Sql, to_sql_checked};

use crate::backend::table::text::{DAY, format_time, format_uuid};
use crate::backend::table::value::{Float, Type, Value};

/// The server counts from this time.
const YEAR_2000: i64 = 10_957 * DAY;

const JSONB_VERSION: u8 = 1;

/// A `numeric` has digits of this base. Five of them hold each key.
const BASE: u64 = 10_000;
const DIGITS: u16 = 5;
const NEGATIVE: u16 = 0x4000;

type Converted<T> = Result<T, Box<dyn Error + Send + Sync>>;

pub(in crate::backend::postgres) fn array_of(of: Type) -> Sql {
    match of {
        Type::Boolean => Sql::BOOL_ARRAY,
        Type::Smallint => Sql::INT2_ARRAY,
        Type::Integer => Sql::INT4_ARRAY,
        Type::Bigint => Sql::INT8_ARRAY,
        Type::Numeric => Sql::NUMERIC_ARRAY,
        Type::Real => Sql::FLOAT4_ARRAY,
        Type::Double => Sql::FLOAT8_ARRAY,
        Type::Text => Sql::TEXT_ARRAY,
        Type::Bytea => Sql::BYTEA_ARRAY,
        Type::Uuid => Sql::UUID_ARRAY,
        Type::Timestamptz => Sql::TIMESTAMPTZ_ARRAY,
        Type::Timestamp => Sql::TIMESTAMP_ARRAY,
        Type::Date => Sql::DATE_ARRAY,
        Type::Jsonb => Sql::JSONB_ARRAY,
    }
}

/// A value that its type [holds](Type::holds), or null.
#[derive(Debug)]
pub(crate) struct Cell<'a>(pub(crate) Type, pub(crate) &'a Value);

impl Cell<'_> {
    /// Appends its binary format.
    pub(crate) fn write(&self, out: &mut BytesMut) -> IsNull {
        match (self.0, self.1) {
            (_, Value::Null) => return IsNull::Yes,
            (_, Value::Boolean(is_true)) => out.put_u8(u8::from(*is_true)),
            (Type::Smallint, Value::Integer(number)) => out.put_i16(*number as i16),
            (Type::Integer, Value::Integer(number)) => out.put_i32(*number as i32),
            (Type::Numeric, Value::Integer(number)) => {
                write_numeric(number.unsigned_abs(), *number < 0, out)
            }
            (_, Value::Large(number)) => write_numeric(*number, false, out),
            (_, Value::Integer(number)) => out.put_i64(*number),
            (Type::Real, Value::Float(number)) => out.put_f32(number.0 as f32),
            (_, Value::Float(number)) => out.put_f64(number.0),
            (of, Value::Text(text)) => {
                out.extend((of == Type::Jsonb).then_some(JSONB_VERSION));
                out.put_slice(text.as_bytes());
            }
            (_, Value::Bytes(bytes)) => out.put_slice(bytes),
            (_, Value::Uuid(uuid)) => out.put_slice(uuid),
            (Type::Date, Value::Time(micros)) => {
                out.put_i32((micros - YEAR_2000).div_euclid(DAY) as i32)
            }
            (_, Value::Time(micros)) => out.put_i64(micros - YEAR_2000),
        }
        IsNull::No
    }

    /// Returns a string that the server casts to this value, whatever its settings are.
    pub(in crate::backend::postgres) fn text(&self) -> Option<String> {
        Some(match self.1 {
            Value::Null => return None,
            Value::Boolean(is_true) => is_true.to_string(),
            Value::Integer(number) => number.to_string(),
            Value::Large(number) => number.to_string(),
            Value::Float(number) => format!("{:e}", number.0),
            Value::Text(text) => text.clone(),
            Value::Bytes(bytes) => format!("\\x{}", hex::encode(bytes)),
            Value::Uuid(uuid) => format_uuid(uuid),
            Value::Time(micros) => format_time(self.0, *micros),
        })
    }
}

/// The header has the number of digits, the exponent of the first digit, the sign and the scale.
fn write_numeric(magnitude: u64, is_negative: bool, out: &mut BytesMut) {
    let sign = if is_negative { NEGATIVE } else { 0 };
    for word in [DIGITS, DIGITS - 1, sign, 0] {
        out.put_u16(word);
    }
    for exponent in (0..DIGITS).rev() {
        out.put_u16((magnitude / BASE.pow(exponent.into()) % BASE) as u16);
    }
}

fn read_numeric(raw: &[u8]) -> Option<Value> {
    let words = Vec::from_iter(raw.as_chunks().0.iter().copied().map(u16::from_be_bytes));
    let [
        _,
        exponent @ 0..DIGITS,
        sign @ (0 | NEGATIVE),
        0,
        ref digits @ ..,
    ] = words[..]
    else {
        return None;
    };
    // The server omits the zeros at the end.
    let digits = (0..=usize::from(exponent)).map(|at| digits.get(at).copied().unwrap_or(0));
    let magnitude = digits.fold(0, |sum, digit| sum * i128::from(BASE) + i128::from(digit));
    Value::of_number(if sign == NEGATIVE {
        -magnitude
    } else {
        magnitude
    })
}

impl ToSql for Cell<'_> {
    fn to_sql(&self, _: &Sql, out: &mut BytesMut) -> Converted<IsNull> {
        Ok(self.write(out))
    }

    fn accepts(_: &Sql) -> bool {
        true
    }

    to_sql_checked!();
}

impl FromSql<'_> for Value {
    fn from_sql(of: &Sql, raw: &[u8]) -> Converted<Value> {
        Ok(match *of {
            Sql::BOOL => Value::Boolean(bool::from_sql(of, raw)?),
            Sql::INT2 => Value::Integer(i16::from_sql(of, raw)?.into()),
            Sql::INT4 => Value::Integer(i32::from_sql(of, raw)?.into()),
            Sql::INT8 => Value::Integer(i64::from_sql(of, raw)?),
            Sql::NUMERIC => read_numeric(raw).ok_or("the key is no integer of 64 bits")?,
            Sql::FLOAT4 => Value::Float(Float(f32::from_sql(of, raw)?.into())),
            Sql::FLOAT8 => Value::Float(Float(f64::from_sql(of, raw)?)),
            Sql::BYTEA => Value::Bytes(raw.to_vec()),
            Sql::UUID => Value::Uuid(raw.try_into()?),
            Sql::TIMESTAMPTZ | Sql::TIMESTAMP => {
                Value::Time(i64::from_sql(of, raw)?.saturating_add(YEAR_2000))
            }
            Sql::DATE => Value::Time(
                (i64::from(i32::from_sql(of, raw)?) + YEAR_2000 / DAY).saturating_mul(DAY),
            ),
            Sql::JSONB => Value::Text(String::from_sql(
                of,
                raw.strip_prefix(&[JSONB_VERSION]).ok_or("unknown jsonb")?,
            )?),
            _ => Value::Text(String::from_sql(of, raw)?),
        })
    }

    fn from_sql_null(_: &Sql) -> Converted<Value> {
        Ok(Value::Null)
    }

    fn accepts(_: &Sql) -> bool {
        true
    }
}
