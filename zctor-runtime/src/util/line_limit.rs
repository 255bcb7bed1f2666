//! A limit of reports per second.

/// Counts the reports of one kind in each second, and those that were left out.
#[derive(Debug, Default)]
pub(crate) struct LineLimit {
    second: u64,
    written: u32,
    left_out: u64,
    /// The reports of this kind go to stderr, and so does their count.
    pub(crate) on_stderr: bool,
}

impl LineLimit {
    /// Admits a report in this second, and returns how many were left out before it. None if this
    /// report is left out as well.
    pub(crate) fn admit(&mut self, second: u64, allowance: u32) -> Option<u64> {
        if self.second < second {
            (self.second, self.written) = (second, 0);
        }
        if self.written >= allowance {
            self.left_out += 1;
            return None;
        }
        self.written += 1;
        Some(self.take_left_out())
    }

    pub(crate) fn take_left_out(&mut self) -> u64 {
        std::mem::take(&mut self.left_out)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn further_lines_of_a_second_are_left_out_and_counted() {
        let mut limit = LineLimit::default();
        let admitted = (0..100).filter(|_| limit.admit(1, 20).is_some());
        assert_eq!(admitted.count(), 20);
        assert_eq!(limit.admit(2, 20), Some(80));
        assert_eq!(limit.admit(2, 20), Some(0));
        assert_eq!(limit.take_left_out(), 0);
    }
}
