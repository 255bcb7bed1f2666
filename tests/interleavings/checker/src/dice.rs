//! Random numbers that depend only on the seed, and not on the version of a library.

#[derive(Default)]
pub(crate) struct Dice(u64);

impl Dice {
    pub(crate) fn new(seed: u64) -> Dice {
        Dice(mix(mix(seed)))
    }

    pub(crate) fn number(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.0)
    }

    pub(crate) fn below(&mut self, end: u64) -> u64 {
        self.number() % end
    }
}

/// Hashes a number by a folded multiplication.
pub(crate) fn mix(number: u64) -> u64 {
    let wide =
        u128::from(number ^ 0x2d35_8dcc_aa6c_78a5) * u128::from(number ^ 0x8bb8_4b93_962e_acc9);
    (wide >> 64) as u64 ^ wide as u64
}
