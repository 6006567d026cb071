//! A Bloom filter of the words of one entity. It may claim a word that the entity lacks, but never denies one that it has.

/// With these, about one filter in 15,000 claims a given word.
const BITS_PER_WORD: usize = 20;
const PROBES: u64 = 12;

/// Returns the filter of the hashes of some words.
pub(super) fn build_filter(words: &[u64]) -> Vec<u8> {
    let mut filter = vec![0; (words.len() * BITS_PER_WORD).div_ceil(8).max(8)];
    for (byte, bit) in words.iter().flat_map(|word| locate_bits(filter.len(), *word)).collect::<Vec<_>>() {
        filter[byte] |= bit;
    }
    filter
}

/// Returns false if a filter was built without this hash.
pub(super) fn may_contain(filter: &[u8], word: u64) -> bool {
    locate_bits(filter.len(), word).all(|(byte, bit)| filter.get(byte).is_none_or(|known| known & bit != 0))
}

/// Each probe is a step of `SplitMix64`: in small filters, the usual multiples of one hash would collide too often.
fn locate_bits(length: usize, word: u64) -> impl Iterator<Item = (usize, u8)> {
    (1..=PROBES).map(move |probe| {
        let mut mixed = word.wrapping_add(probe.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        let byte = ((mixed >> 32) * length as u64) >> 32;
        (usize::try_from(byte).unwrap_or_default(), 1 << (mixed % 8))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_has_all_its_words_and_claims_few_others() {
        for count in [1_u64, 7, 40, 500] {
            let words: Vec<_> = (0..count).map(|word| word * 7919).collect();
            let filter = build_filter(&words);
            assert!(words.iter().all(|word| may_contain(&filter, *word)));
            let claimed = (0..50_000_u64).filter(|other| may_contain(&filter, (other << 32) + 1)).count();
            assert!(claimed < 50, "{claimed} with {count} words");
        }
    }
}
