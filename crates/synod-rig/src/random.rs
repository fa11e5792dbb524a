//! The seeded generator of the tests: Knuth's MMIX.
//!
//! Its numbers must not change: recorded logs follow from them, and so does `sdk/histories.txt`, which the tests in Python and TypeScript compute with the same generator.

/// The next state of the generator. Only its upper bits are good.
pub fn next_random(state: u64) -> u64 {
    state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407)
}

/// Random numbers; the field is the seed.
pub struct Dice(pub u64);

impl Dice {
    /// A number below `bound`, which must not be zero.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.0 = next_random(self.0);
        (self.0 >> 33) % bound
    }
}
