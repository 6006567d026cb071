//! A key for each of 2^120 positions, of which any range can be destroyed: a puncturable pseudorandom function.
//!
//! The keys are the leaves of a binary tree in which each node is a hash of its parent (a GGM tree). At first only the root is kept.
//! Destroying a leaf replaces its ancestor by the siblings along the path, which give every other leaf and not that one.
//!
//! Each record has a key of its own, so that one entry of a shared entity can be erased. The keys are derived, so no message waits for its
//! key to be stored.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::cipher::CipherKey;

const HEIGHT: u8 = 120;

/// The kept nodes with their heights, by their first position in big-endian bytes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct KeyTree(BTreeMap<[u8; 16], (u8, CipherKey)>);

impl KeyTree {
    pub(crate) fn new(root: CipherKey) -> Self {
        Self(BTreeMap::from([([0; 16], (HEIGHT, root))]))
    }

    /// Returns the key at a position; `None` if it was destroyed.
    pub(crate) fn find(&self, position: u128) -> Option<CipherKey> {
        let (start, (height, key)) = self.0.range(..=position.to_be_bytes()).next_back()?;
        let descend = |key: CipherKey, level: u8| key.descend((position >> level) & 1 == 1);
        (position - u128::from_be_bytes(*start) < 1 << height)
            .then(|| (0..*height).rev().fold(key.clone(), descend))
    }

    pub(crate) fn destroy(&mut self, range: &Range<u128>) {
        while let Some((start, (height, key))) = self.0.range(..range.end.to_be_bytes()).next_back() {
            let (start, height, key) = (u128::from_be_bytes(*start), *height, key.clone());
            let end = start + (1 << height);
            if range.is_empty() || end <= range.start {
                return;
            }
            self.0.remove(&start.to_be_bytes());
            if start < range.start || range.end < end {
                self.0.insert(start.to_be_bytes(), (height - 1, key.descend(false)));
                self.0.insert(start.midpoint(end).to_be_bytes(), (height - 1, key.descend(true)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn destroying_ranges_leaves_exactly_the_other_keys() {
        let whole = KeyTree::new(CipherKey([7; 32]));
        for base in [0, (1 << 119) - 16, (1 << 120) - 32] {
            let (mut tree, mut gone) = (whole.clone(), Vec::new());
            for (start, end) in [(5, 6), (9, 9), (14, 19), (31, 32), (0, 1), (4, 15), (0, 32)] {
                tree.destroy(&(base + start..base + end));
                gone.extend(base + start..base + end);
                for position in (base..base + 32).chain([1 << 77]) {
                    let expected = whole.find(position).filter(|_| !gone.contains(&position));
                    assert_eq!(tree.find(position).map(|key| key.0), expected.map(|key| key.0), "{position}");
                }
            }
        }
        assert_ne!(whole.find(0).unwrap().0, whole.find(1).unwrap().0);
    }
}
