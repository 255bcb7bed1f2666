//! The results.

use crate::rows::Row;

/// The results of one row: for each library one value per round, or none.
pub struct Figures {
    pub row: &'static Row,
    pub of: Vec<(&'static str, Vec<f64>)>,
}

pub fn median(figures: &[f64]) -> Option<f64> {
    let mut sorted = figures.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted.get(sorted.len() / 2).copied()
}

impl Figures {
    pub fn of(&self, library: &str) -> Option<&[f64]> {
        let found = self.of.iter().find(|(name, _)| *name == library);
        found.map(|(_, figures)| &**figures)
    }

    /// Returns the median over all rounds of one library's value, relative to the other library's.
    pub fn ratio(&self, library: &str, rival: &str) -> Option<f64> {
        let (ours, theirs) = (self.of(library)?, self.of(rival)?);
        let ratios: Vec<_> = ours
            .iter()
            .zip(theirs)
            .map(|(ours, theirs)| ours / theirs)
            .collect();
        median(&ratios).filter(|ratio| ratio.is_finite())
    }
}
