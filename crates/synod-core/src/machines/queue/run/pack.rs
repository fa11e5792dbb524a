//! Packs the steps, chunks or entries of a run into a few bytes each.
//!
//! A row becomes some numbers and some byte strings. Each string is stored once, and stands in the row as its number.
//! Each column is stored as differences between rows, and a repeated difference as a count.

use super::rows::{ChunkRow, EntryRow, Spot, StepRow};
use crate::codec::{Malformed, Reader, Wire, put_bytes, put_varint};
use crate::ids::{Index, Millis};
use std::collections::BTreeMap;

/// The different values of a pack, in the order of their first use.
#[derive(Default)]
struct Values {
    numbers: BTreeMap<Vec<u8>, u64>,
    bytes: Vec<u8>,
}

impl Values {
    fn number<'a>(&mut self, value: &impl Wire<'a>) -> u64 {
        let (mut own, next) = (Vec::new(), self.numbers.len() as u64);
        value.put(&mut own);
        *self.numbers.entry(own).or_insert_with_key(|own| {
            put_bytes(&mut self.bytes, own);
            next
        })
    }

    fn with<const N: usize>(self, rows: &[[u64; N]]) -> Box<[u8]> {
        let mut out = Vec::new();
        put_bytes(&mut out, &self.bytes);
        put_varint(&mut out, rows.len() as u64);
        for column in 0..N {
            let mut last = 0;
            let rise =
                |row: &[u64; N]| row[column].wrapping_sub(std::mem::replace(&mut last, row[column])) as i64;
            for same in rows.iter().map(rise).collect::<Vec<_>>().chunk_by(i64::eq) {
                (same[0] << 1 | i64::from(same.len() > 1)).put(&mut out);
                if same.len() > 1 {
                    put_varint(&mut out, same.len() as u64);
                }
            }
        }
        out.into()
    }
}

/// The values and rows of a pack.
struct Unpacked<'p, const N: usize>(Vec<&'p [u8]>, Vec<[u64; N]>);

impl<'p, const N: usize> Unpacked<'p, N> {
    fn read(pack: &'p [u8]) -> Result<Self, Malformed> {
        let mut from = Reader::new(pack);
        let mut listed = Reader::new(from.bytes()?);
        let values = std::iter::from_fn(|| listed.bytes().ok()).collect();
        let mut rows = vec![[0; N]; u32::get(&mut from)? as usize];
        for column in 0..N {
            let (mut rest, mut last) = (rows.iter_mut(), 0u64);
            while rest.len() > 0 {
                let rise = i64::get(&mut from)?;
                for row in rest.by_ref().take(if rise & 1 == 1 { from.varint()? as usize } else { 1 }) {
                    last = last.wrapping_add_signed(rise >> 1);
                    row[column] = last;
                }
            }
        }
        Ok(Unpacked(values, rows))
    }

    fn value<T: Wire<'p>>(&self, number: u64) -> Result<T, Malformed> {
        T::get(&mut Reader::new(self.0.get(number as usize).ok_or(Malformed("packed value"))?))
    }
}

fn some(number: Option<u32>) -> u64 {
    number.map_or(0, |number| u64::from(number) + 1)
}

fn optional(number: u64) -> Option<u32> {
    number.checked_sub(1).map(|number| number as u32)
}

/// No request has the index 0.
const NO_SPOT: Spot = Spot { index: Index(0), ordinal: 0, len: 0, number: 0 };

fn spot(index: u64, ordinal: u64, len: u64, number: u64) -> Spot {
    Spot { index: Index(index), ordinal: ordinal as u32, len: len as u32, number: number as u32 }
}

/// Times are stored relative to `base`, so that they move with it when the time of the space is set back.
pub(super) fn steps(steps: &[(u32, StepRow)], base: Millis) -> Box<[u8]> {
    let mut values = Values::default();
    let row = |(number, row): &(u32, StepRow)| {
        let Spot { index, ordinal, len, number: place } = row.result.unwrap_or(NO_SPOT);
        let (at, name) = (Millis((row.at.0 > 0).into()), Box::default());
        let rest = StepRow {
            name,
            at,
            occurrence: 0,
            began: Millis(0),
            result: None,
            order: None,
            seen: None,
            input: None,
            inside: None,
            ..row.clone()
        };
        [
            u64::from(*number),
            index.0,
            ordinal.into(),
            len.into(),
            place.into(),
            row.occurrence.into(),
            row.began.0.wrapping_sub(base.0),
            row.at.0.wrapping_sub(row.began.0) * at.0,
            some(row.order),
            some(row.seen),
            some(row.input),
            values.number(&row.name),
            row.inside.as_ref().map_or(0, |path| values.number(path) + 1),
            values.number(&rest),
        ]
    };
    let rows: Vec<_> = steps.iter().map(row).collect();
    values.with(&rows)
}

pub(super) fn steps_of(pack: &[u8], base: Millis) -> Result<Vec<(u32, StepRow)>, Malformed> {
    let all = Unpacked::read(pack)?;
    let row = |numbers: &[u64; 14]| {
        let [number, index, ordinal, len, place, occurrence, began, took, ..] = *numbers;
        let [.., order, seen, input, name, inside, rest] = *numbers;
        let (rest, began): (StepRow, _) = (all.value(rest)?, base.0.saturating_add_signed(began as i64));
        let row = StepRow {
            name: all.value(name)?,
            occurrence: occurrence as u32,
            began: Millis(began),
            at: Millis(began.saturating_add_signed(took as i64) * rest.at.0),
            result: Some(spot(index, ordinal, len, place)).filter(|spot| *spot != NO_SPOT),
            order: optional(order),
            seen: optional(seen),
            input: optional(input),
            inside: inside.checked_sub(1).map(|path| all.value(path)).transpose()?,
            ..rest
        };
        Ok((number as u32, row))
    };
    all.1.iter().map(row).collect()
}

pub(super) fn chunks(chunks: &[(u32, ChunkRow)]) -> Box<[u8]> {
    let mut values = Values::default();
    let row = |(number, row): &(u32, ChunkRow)| {
        let Spot { index, ordinal, len, number: place } = row.data;
        let rest = values.number(&ChunkRow { data: NO_SPOT, count: 0, ..row.clone() });
        [u64::from(*number), index.0, ordinal.into(), len.into(), place.into(), row.count.into(), rest]
    };
    let rows: Vec<_> = chunks.iter().map(row).collect();
    values.with(&rows)
}

pub(super) fn chunks_of(pack: &[u8]) -> Result<Vec<(u32, ChunkRow)>, Malformed> {
    let all = Unpacked::read(pack)?;
    let row = |&[number, index, ordinal, len, place, count, rest]: &[u64; 7]| {
        Ok((
            number as u32,
            ChunkRow { data: spot(index, ordinal, len, place), count: count as u32, ..all.value(rest)? },
        ))
    };
    all.1.iter().map(row).collect()
}

pub(super) fn entries(entries: &[(u32, EntryRow)]) -> Box<[u8]> {
    let mut values = Values::default();
    let row = |(number, row): &(u32, EntryRow)| {
        let Spot { index, ordinal, len, number: place } = row.data;
        let step = row.step.as_ref().map_or(0, |path| values.number(path) + 1);
        [u64::from(*number), index.0, ordinal.into(), len.into(), place.into(), row.id.unwrap_or(0), step]
    };
    let rows: Vec<_> = entries.iter().map(row).collect();
    values.with(&rows)
}

pub(super) fn entries_of(pack: &[u8]) -> Result<Vec<(u32, EntryRow)>, Malformed> {
    let all = Unpacked::read(pack)?;
    let row = |&[number, index, ordinal, len, place, id, step]: &[u64; 7]| {
        let step = step.checked_sub(1).map(|path| all.value(path)).transpose()?;
        Ok((
            number as u32,
            EntryRow { data: spot(index, ordinal, len, place), id: (id > 0).then_some(id), step },
        ))
    };
    all.1.iter().map(row).collect()
}
