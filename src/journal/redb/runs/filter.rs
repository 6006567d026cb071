//! A Bloom filter: tells for most keys that a segment does not have them, without reading its blocks.
//!
//! Hash and probes are part of the stored format. The probes come from one hash (Kirsch and Mitzenmacher, 2006).

use super::checksum::append_checksum;

/// With these two, about one in a hundred absent keys passes.
const BITS_PER_KEY: usize = 10;
const PROBES: u32 = 7;

/// The hash of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct KeyHash(u64);

impl KeyHash {
    pub(super) fn new(key: &[u8]) -> Self {
        Self(xxhash_rust::xxh3::xxh3_64(key))
    }

    /// Returns the byte and the mask of each probe in a filter of `length` bytes.
    #[expect(
        clippy::cast_possible_truncation,
        reason = "the halves of the hash are wanted, and places are small"
    )]
    fn iter_probes(self, length: usize) -> impl Iterator<Item = (usize, u8)> {
        let (first, step) = (self.0 as u32, (self.0 >> 32) as u32);
        (0..PROBES).map(move |n| {
            let bit = (u64::from(first.wrapping_add(step.wrapping_mul(n))) * 8 * length as u64) >> 32;
            ((bit / 8) as usize, 1 << (bit % 8))
        })
    }

    /// Returns false if the key is certainly not among those of the filter `bits`.
    pub(super) fn may_be_in(self, bits: &[u8]) -> bool {
        self.iter_probes(bits.len()).all(|(byte, mask)| bits.get(byte).is_none_or(|byte| byte & mask != 0))
    }
}

/// Returns the filter of `keys`, followed by its checksum.
pub(super) fn encode_filter(keys: &[KeyHash]) -> Vec<u8> {
    let mut bits = vec![0; (keys.len() * BITS_PER_KEY).div_ceil(8)];
    for key in keys {
        for (byte, mask) in key.iter_probes(bits.len()) {
            bits[byte] |= mask;
        }
    }
    append_checksum(&mut bits);
    bits
}

#[cfg(test)]
mod tests {
    use super::super::checksum::strip_checksum;
    use super::*;

    fn hash(n: u32) -> KeyHash {
        KeyHash::new(format!("order/SO-{n}").as_bytes())
    }

    #[test]
    fn every_key_passes_its_filter_and_few_others_do() {
        let keys: Vec<_> = (0..1000).map(hash).collect();
        let filter = encode_filter(&keys);
        let bits = strip_checksum(&filter).unwrap();
        assert!(keys.iter().all(|key| key.may_be_in(bits)));
        let others = (1000..11_000).filter(|n| hash(*n).may_be_in(bits)).count();
        assert!(others < 150, "{others} of 10,000");
    }

    #[test]
    fn the_bits_of_a_filter_never_change() {
        assert_eq!(hex::encode(encode_filter(&[hash(1), hash(2), hash(3)])), "038d759706bf08cc");
    }
}
