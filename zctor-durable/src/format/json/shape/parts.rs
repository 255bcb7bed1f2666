//! The elements, fields and entries of a value that is being walked.

use serde::ser::{self, Serialize};

use super::{LIST, Name, OBJECT, Shape, ShapeError, Walk, hash_name, join};
use crate::format::json::path::PathStep;

/// An open array or object.
pub(in crate::format::json) struct Parts<'a> {
    walk: &'a mut Walk,
    variant: Option<Name>,
    sum: u64,
    index: usize,
    /// The shape of the last key of a map, and in the second pass its text.
    key: (u64, Option<String>),
}

impl<'a> Parts<'a> {
    #[inline]
    pub(super) fn new(walk: &'a mut Walk, seed: u64, variant: Option<Name>) -> Self {
        Parts {
            walk,
            variant,
            sum: seed,
            index: 0,
            key: (0, None),
        }
    }

    fn add<T: Serialize + ?Sized>(
        &mut self,
        label: u64,
        step: impl FnOnce() -> PathStep,
        value: &T,
    ) -> Result<(), ShapeError> {
        let walk = &mut *self.walk;
        walk.spend(1)?;
        if let Some(path) = &mut walk.path {
            path.push(step());
        }
        let shape = join(label, value.serialize(&mut *walk)?);
        self.sum = self.sum.wrapping_add(shape);
        if let Some(path) = &mut walk.path {
            walk.census.note(path, shape)?;
            path.pop();
        }
        Ok(())
    }

    fn element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), ShapeError> {
        let index = self.index;
        self.index += 1;
        self.add(LIST, || PathStep::Index(index), value)
    }

    pub(super) fn field<T: Serialize + ?Sized>(
        &mut self,
        name: Name,
        value: &T,
    ) -> Result<(), ShapeError> {
        self.add(hash_name(name), || PathStep::Name(name.to_owned()), value)
    }

    #[inline]
    pub(super) fn close(self) -> Shape {
        self.walk.depth -= 1 + usize::from(self.variant.is_some());
        if let (Some(path), Some(_)) = (&mut self.walk.path, self.variant) {
            path.pop();
        }
        Ok(join(self.variant.map_or(OBJECT, hash_name), self.sum))
    }
}

macro_rules! parts {
    ($($parts:ident: $method:ident => $add:ident($($name:ident)?))*) => {$(
        impl ser::$parts for Parts<'_> {
            type Ok = u64;
            type Error = ShapeError;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: Name,)? value: &T) -> Result<(), ShapeError> {
                self.$add($($name,)? value)
            }

            #[inline]
            fn end(self) -> Shape {
                self.close()
            }
        }
    )*};
}

parts! {
    SerializeSeq: serialize_element => element()
    SerializeTuple: serialize_element => element()
    SerializeTupleStruct: serialize_field => element()
    SerializeTupleVariant: serialize_field => element()
    SerializeStruct: serialize_field => field(name)
    SerializeStructVariant: serialize_field => field(name)
}

impl ser::SerializeMap for Parts<'_> {
    type Ok = u64;
    type Error = ShapeError;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), ShapeError> {
        self.walk.in_map_key = true;
        let shape = key.serialize(&mut *self.walk)?;
        self.walk.in_map_key = false;
        let text = self.walk.path.as_ref().and_then(|_| {
            let json = serde_json::to_string(key).ok()?;
            Some(serde_json::from_str(&json).unwrap_or(json))
        });
        self.key = (shape, text);
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), ShapeError> {
        let (label, text) = std::mem::take(&mut self.key);
        self.add(label, || PathStep::Name(text.unwrap_or_default()), value)
    }

    #[inline]
    fn end(self) -> Shape {
        self.close()
    }
}
