//! Rows in numbered slots: the storage of [`Table`](super::Table) and [`Map`](super::Map).
//!
//! Chunks never move, so growth copies nothing; freed slots are reused, newest first.
//! Slots are private: they are not visible outside, and not part of canonical bytes.

const CHUNK: usize = 256;

/// Rows by slot.
#[derive(Debug)]
pub(super) struct Slab<V> {
    /// All are full except the last.
    chunks: Vec<Vec<Option<V>>>,
    slots: Slots,
}

/// Which slots are in use.
#[derive(Debug, Default)]
struct Slots {
    /// The number of slots that were ever used.
    count: u32,
    free: Vec<u32>,
}

impl Slots {
    fn vacant(&self) -> u32 {
        self.free.last().copied().unwrap_or(self.count)
    }

    fn occupy(&mut self, slot: u32) {
        if slot == self.vacant() && self.free.pop().is_none() {
            self.count += 1;
        }
    }
}

impl<V> Default for Slab<V> {
    fn default() -> Self {
        Slab { chunks: Vec::new(), slots: Slots::default() }
    }
}

impl<V> Slab<V> {
    /// The row in a slot.
    #[inline]
    pub fn get(&self, slot: u32) -> Option<&V> {
        self.chunks[slot as usize / CHUNK][slot as usize % CHUNK].as_ref()
    }

    /// The row in a slot, to be changed.
    #[inline]
    pub fn get_mut(&mut self, slot: u32) -> Option<&mut V> {
        self.chunks[slot as usize / CHUNK][slot as usize % CHUNK].as_mut()
    }

    /// The slot for the next new row.
    pub fn vacant(&self) -> u32 {
        self.slots.vacant()
    }

    /// Writes a row into its own slot or into the [vacant](Slab::vacant) one, and returns the old row.
    pub fn put(&mut self, slot: u32, row: V) -> Option<V> {
        self.slots.occupy(slot);
        let (nth, at) = (slot as usize / CHUNK, slot as usize % CHUNK);
        if nth == self.chunks.len() {
            self.chunks.push(Vec::with_capacity(CHUNK));
        }
        let chunk = &mut self.chunks[nth];
        if at == chunk.len() {
            chunk.push(None);
        }
        chunk[at].replace(row)
    }

    /// Frees a slot and returns its row.
    pub fn take(&mut self, slot: u32) -> Option<V> {
        self.slots.free.push(slot);
        self.chunks[slot as usize / CHUNK][slot as usize % CHUNK].take()
    }
}
