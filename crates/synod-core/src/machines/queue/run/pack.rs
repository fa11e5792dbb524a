//! Packs the steps, chunks or entries of a run into a few bytes each.
//!
//! A row becomes some numbers and some byte strings. Each string is stored once, and stands in the row as its number.
//! Each column is stored as differences between rows, and a repeated difference as a count.

use super::rows::{ChunkRow, EntryRow, Spot, StepRow};
use crate::codec::{Malformed, Reader, Wire, put_bytes, put_varint};
use crate::ids::{Index, Millis};
use std::collections::BTreeMap;

const PACKED: &str = "the fold has packed them";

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

/// Reads one column of a pack.
#[derive(Clone, Copy)]
struct Column<'p> {
    from: Reader<'p>,
    value: u64,
    rise: i64,
    /// The further rows with this rise.
    left: u64,
}

impl Column<'_> {
    /// Moves on by so many rows, and returns the value there.
    fn advance(&mut self, mut rows: u64) -> Result<u64, Malformed> {
        while rows > 0 {
            if self.left == 0 {
                let rise = i64::get(&mut self.from)?;
                (self.rise, self.left) = (rise >> 1, if rise & 1 == 1 { self.from.varint()? } else { 1 });
            }
            let taken = rows.min(self.left);
            self.value = self.value.wrapping_add((self.rise as u64).wrapping_mul(taken));
            (rows, self.left) = (rows - taken, self.left - taken);
        }
        Ok(self.value)
    }
}

/// A pack that is read row by row. The first column has the numbers of the rows.
struct Unpacked<'p, const N: usize>(Vec<&'p [u8]>, Vec<Column<'p>>, u64);

impl<'p, const N: usize> Unpacked<'p, N> {
    /// Begins after the row with this number.
    fn after(pack: &'p [u8], after: u32) -> Result<Self, Malformed> {
        let mut from = Reader::new(pack);
        let mut listed = Reader::new(from.bytes()?);
        let values = std::iter::from_fn(|| listed.bytes().ok()).collect();
        let (rows, begin) = (from.varint()?, |from| Column { from, value: 0, rise: 0, left: 0 });
        let (mut numbers, mut skipped, mut columns) = (begin(from), 0, Vec::with_capacity(N));
        while skipped < rows && numbers.advance(1)? <= after.into() {
            skipped += 1;
        }
        for _ in 0..N {
            let mut column = begin(from);
            column.advance(skipped)?;
            columns.push(column);
            column.advance(rows - skipped)?;
            from = column.from;
        }
        Ok(Unpacked(values, columns, rows - skipped))
    }

    /// The rows after a number, each made when it is read.
    fn rows<T>(
        pack: &'p [u8],
        after: u32,
        make: impl Fn(&Self, [u64; N]) -> Result<T, Malformed>,
    ) -> impl Iterator<Item = T> {
        let mut all = Self::after(pack, after).expect(PACKED);
        (0..all.2).map(move |_| {
            let numbers = std::array::from_fn(|nth| all.1[nth].advance(1).expect(PACKED));
            make(&all, numbers).expect(PACKED)
        })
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

pub(super) fn steps_of(pack: &[u8], base: Millis, after: u32) -> impl Iterator<Item = (u32, StepRow)> {
    Unpacked::rows(pack, after, move |all, numbers: [u64; 14]| {
        let [number, index, ordinal, len, place, occurrence, began, took, ..] = numbers;
        let [.., order, seen, input, name, inside, rest] = numbers;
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
    })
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

pub(super) fn chunks_of(pack: &[u8], after: u32) -> impl Iterator<Item = (u32, ChunkRow)> {
    Unpacked::rows(pack, after, |all, [number, index, ordinal, len, place, count, rest]| {
        Ok((
            number as u32,
            ChunkRow { data: spot(index, ordinal, len, place), count: count as u32, ..all.value(rest)? },
        ))
    })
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

pub(super) fn entries_of(pack: &[u8], after: u32) -> impl Iterator<Item = (u32, EntryRow)> {
    Unpacked::rows(pack, after, |all, [number, index, ordinal, len, place, id, step]| {
        let step = step.checked_sub(1).map(|path| all.value(path)).transpose()?;
        Ok((
            number as u32,
            EntryRow { data: spot(index, ordinal, len, place), id: (id > 0).then_some(id), step },
        ))
    })
}
