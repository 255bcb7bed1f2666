//! An adapter for serde's serializers that refuses values which would arrive as other values.
//!
//! postcard leaves no trace of a skipped field, so the next bytes would be read in its place.
//! A skip that serde does not report shows in a comparison with the reader: see `description.rs`.
//! MessagePack writes `None`, `Some(None)` and `Some(())` alike. In the compact format the adapter
//! also writes the name of a variant in place of its index: see `variant.rs`.

use std::cell::{Cell, RefCell};

use serde::ser::{self, Serialize, Serializer};

use crate::description::{Described, Layout};
use crate::error::CodecError;
use crate::type_names;

const SKIPPED: &str =
    "`skip_serializing_if` needs a self-describing format; write `#[actor(remote, evolvable)]`";
const NESTED_NIL: &str =
    "`Some(None)` and `Some(())` would arrive as `None`; use an enum or a `bool`";

/// The state of encoding one value.
pub(crate) struct Checks {
    /// The type that will decode the value, if that is known.
    reader: Option<Described>,
    /// The open structs that `reader` has not accepted before, the innermost last.
    unchecked: RefCell<Vec<Layout>>,
    /// The reason of a refusal. Errors of postcard have no text.
    pub(crate) refusal: Cell<Option<CodecError>>,
}

impl Checks {
    #[inline]
    pub(crate) fn new(reader: Option<Described>) -> Checks {
        Checks {
            reader,
            unchecked: RefCell::default(),
            refusal: Cell::default(),
        }
    }

    /// Returns true if the fields that begin here must be noted, and checked at their end.
    #[inline]
    fn begin(&self, name: Name, variant: Name, count: Option<usize>) -> bool {
        let is_new = self
            .reader
            .is_some_and(|it| !it.accepts(name, variant, count));
        if is_new {
            self.open(name, variant, count);
        }
        is_new
    }

    #[cold]
    fn open(&self, name: Name, variant: Name, count: Option<usize>) {
        self.unchecked.borrow_mut().push(Layout {
            name,
            variant,
            count,
            keys: Vec::new(),
        });
    }

    #[cold]
    fn note_key(&self, key: Name) {
        if let Some(layout) = self.unchecked.borrow_mut().last_mut() {
            layout.keys.push(key);
        }
    }

    #[cold]
    fn end<E: ser::Error>(&self) -> Result<(), E> {
        let written = self.unchecked.borrow_mut().pop();
        let checked = self
            .reader
            .zip(written)
            .map_or(Ok(()), |(reader, it)| reader.check(&it));
        checked.map_err(|reason| self.refuse(reason))
    }

    #[cold]
    fn refuse<E: ser::Error>(&self, reason: CodecError) -> E {
        let error = E::custom(&reason);
        self.refusal.set(Some(reason));
        error
    }
}

/// A value or a serializer, which wraps in turn all that it hands on.
pub(crate) struct Lossless<'a, T, const EVOLVABLE: bool> {
    inner: T,
    checks: &'a Checks,
    /// True directly inside a `Some`.
    in_some: bool,
    /// True for fields whose layout is the last one in `checks`.
    is_unchecked: bool,
}

impl<'a, T, const EVOLVABLE: bool> Lossless<'a, T, EVOLVABLE> {
    #[inline]
    pub(crate) fn new(inner: T, checks: &'a Checks) -> Self {
        Lossless {
            inner,
            checks,
            in_some: false,
            is_unchecked: false,
        }
    }

    #[inline]
    fn wrap<U>(&self, inner: U, in_some: bool) -> Lossless<'a, U, EVOLVABLE> {
        Lossless {
            inner,
            checks: self.checks,
            in_some,
            is_unchecked: false,
        }
    }

    /// Checks a variant without a list of fields. MessagePack tells such variants apart by itself.
    #[inline]
    fn check_variant<E: ser::Error>(
        &self,
        name: Name,
        variant: Name,
        count: Option<usize>,
    ) -> Result<(), E> {
        match !EVOLVABLE && self.checks.begin(name, variant, count) {
            true => self.checks.end(),
            false => Ok(()),
        }
    }

    #[inline]
    fn note(&self, name: Name) {
        if EVOLVABLE {
            type_names::note(name);
        }
    }

    #[inline]
    fn note_variant(&self, variant: Name) {
        if EVOLVABLE {
            type_names::note_variant(variant);
        }
    }

    #[inline]
    fn note_map(&self, name: Option<Name>) {
        if EVOLVABLE {
            type_names::note_map(name);
        }
    }

    #[inline]
    fn refuse_if<E: ser::Error>(&self, is_lossy: bool, reason: &'static str) -> Result<(), E> {
        if is_lossy {
            return Err(self.checks.refuse(CodecError::new(reason)));
        }
        Ok(())
    }
}

impl<T: Serialize, const EVOLVABLE: bool> Serialize for Lossless<'_, T, EVOLVABLE> {
    #[inline]
    fn serialize<S: Serializer>(&self, format: S) -> Result<S::Ok, S::Error> {
        self.inner.serialize(self.wrap(format, self.in_some))
    }
}

type Name = &'static str;

macro_rules! plain {
    ($($method:ident($($name:ident: $type:ty),*))*) => {$(
        #[inline]
        fn $method(self, $($name: $type),*) -> Result<S::Ok, S::Error> {
            self.inner.$method($($name),*)
        }
    )*};
}

macro_rules! compound {
    ($($method:ident($($name:ident: $type:ty),*) -> $parts:ident $([$noted:ident, $length:ident, by_position = $by_position:expr])? $({$map:expr})?)*) => {$(
        type $parts = Lossless<'a, S::$parts, EVOLVABLE>;

        #[inline]
        fn $method(self, $($name: $type),*) -> Result<Self::$parts, S::Error> {
            $(self.note($noted);)?
            $(self.note_map($map);)?
            let is_unchecked = false $(|| $by_position && self.checks.begin($noted, "", Some($length)))?;
            Ok(Lossless { is_unchecked, ..Lossless::new(self.inner.$method($($name),*)?, self.checks) })
        }
    )*};
}

macro_rules! variant_with_fields {
    ($method:ident -> $parts:ident, is_struct = $is_struct:literal $(, $key:literal)?) => {
        type $parts = Lossless<'a, S::$parts, EVOLVABLE>;

        #[inline]
        fn $method(self, name: Name, index: u32, variant: Name, length: usize) -> Result<Self::$parts, S::Error> {
            self.note(name);
            self.note_variant(variant);
            self.note_map(None);
            if $is_struct {
                self.note_map(Some(variant));
            }
            // postcard writes the index like the length of a string, so the bytes complete one.
            let index = if EVOLVABLE { index } else { variant.len() as u32 };
            let mut parts = self.inner.$method(name, index, variant, length)?;
            if !EVOLVABLE {
                for byte in variant.as_bytes() {
                    ser::$parts::serialize_field(&mut parts, $($key,)? byte)?;
                }
            }
            let is_by_position = !(EVOLVABLE && $is_struct);
            let is_unchecked = is_by_position && self.checks.begin(name, variant, Some(length));
            Ok(Lossless { is_unchecked, ..Lossless::new(parts, self.checks) })
        }
    };
}

impl<'a, S: Serializer, const EVOLVABLE: bool> Serializer for Lossless<'a, S, EVOLVABLE> {
    type Ok = S::Ok;
    type Error = S::Error;

    plain! {
        serialize_bool(v: bool) serialize_char(v: char) serialize_f32(v: f32) serialize_f64(v: f64)
        serialize_i8(v: i8) serialize_i16(v: i16) serialize_i32(v: i32) serialize_i64(v: i64)
        serialize_u8(v: u8) serialize_u16(v: u16) serialize_u32(v: u32) serialize_u64(v: u64)
        serialize_i128(v: i128) serialize_u128(v: u128)
        serialize_bytes(v: &[u8])
    }

    compound! {
        serialize_seq(length: Option<usize>) -> SerializeSeq
        serialize_map(length: Option<usize>) -> SerializeMap {None}
        serialize_tuple(length: usize) -> SerializeTuple
        serialize_tuple_struct(name: Name, length: usize) -> SerializeTupleStruct [name, length, by_position = true]
        serialize_struct(name: Name, length: usize) -> SerializeStruct [name, length, by_position = !EVOLVABLE] {Some(name)}
    }

    variant_with_fields!(serialize_tuple_variant -> SerializeTupleVariant, is_struct = false);
    variant_with_fields!(serialize_struct_variant -> SerializeStructVariant, is_struct = true, "name");

    #[inline]
    fn serialize_unit_variant(
        self,
        name: Name,
        index: u32,
        variant: Name,
    ) -> Result<S::Ok, S::Error> {
        self.note(name);
        self.note_variant(variant);
        self.check_variant::<S::Error>(name, variant, Some(0))?;
        match EVOLVABLE {
            true => self.inner.serialize_unit_variant(name, index, variant),
            false => self.inner.serialize_str(variant),
        }
    }

    #[inline]
    fn serialize_str(self, value: &str) -> Result<S::Ok, S::Error> {
        if EVOLVABLE {
            type_names::note_text(value);
        }
        self.inner.serialize_str(value)
    }

    #[inline]
    fn serialize_unit_struct(self, name: Name) -> Result<S::Ok, S::Error> {
        self.note(name);
        self.inner.serialize_unit_struct(name)
    }

    fn serialize_none(self) -> Result<S::Ok, S::Error> {
        self.refuse_if::<S::Error>(EVOLVABLE && self.in_some, NESTED_NIL)?;
        self.inner.serialize_none()
    }

    fn serialize_unit(self) -> Result<S::Ok, S::Error> {
        self.refuse_if::<S::Error>(EVOLVABLE && self.in_some, NESTED_NIL)?;
        self.inner.serialize_unit()
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        let value = self.wrap(value, true);
        self.inner.serialize_some(&value)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: Name,
        value: &T,
    ) -> Result<S::Ok, S::Error> {
        self.note(name);
        let value = self.wrap(value, self.in_some);
        self.inner.serialize_newtype_struct(name, &value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: Name,
        index: u32,
        variant: Name,
        value: &T,
    ) -> Result<S::Ok, S::Error> {
        self.note(name);
        self.note_variant(variant);
        self.note_map(None);
        self.check_variant::<S::Error>(name, variant, None)?;
        let value = self.wrap(value, false);
        if !EVOLVABLE {
            return (variant, value).serialize(self.inner);
        }
        self.inner
            .serialize_newtype_variant(name, index, variant, &value)
    }

    /// Inside `tag`, `untagged` and `flatten`, serde always reads the human-readable form.
    fn is_human_readable(&self) -> bool {
        EVOLVABLE
    }
}

macro_rules! parts {
    ($parts:ident: $($method:ident($($key:ident)?))* $(, $skip:ident)?) => {
        impl<S: ser::$parts, const EVOLVABLE: bool> ser::$parts for Lossless<'_, S, EVOLVABLE> {
            type Ok = S::Ok;
            type Error = S::Error;

            $(#[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, $($key: Name,)? value: &T) -> Result<(), S::Error> {
                if const { EVOLVABLE && size_of::<&T>() > size_of::<usize>() } {
                    type_names::expect_literal();
                }
                $(if self.is_unchecked {
                    self.checks.note_key($key);
                })?
                let value = self.wrap(value, false);
                self.inner.$method($($key,)? &value)
            })*

            $(fn $skip(&mut self, _: Name) -> Result<(), S::Error> {
                self.refuse_if(!EVOLVABLE, SKIPPED)
            })?

            #[inline]
            fn end(self) -> Result<S::Ok, S::Error> {
                if self.is_unchecked {
                    self.checks.end::<S::Error>()?;
                }
                self.inner.end()
            }
        }
    };
}

parts!(SerializeSeq: serialize_element());
parts!(SerializeMap: serialize_key() serialize_value());
parts!(SerializeTuple: serialize_element());
parts!(SerializeTupleStruct: serialize_field());
parts!(SerializeTupleVariant: serialize_field());
parts!(SerializeStruct: serialize_field(key), skip_field);
parts!(SerializeStructVariant: serialize_field(key), skip_field);
