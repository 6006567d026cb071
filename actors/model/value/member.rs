//! Looks up the members of maps. An order does that thousands of times, and a call of `memcmp` for each comparison would be most of the cost.

use std::borrow::Borrow;
use std::cmp::Ordering;

use ref_cast::RefCast;
use smol_str::SmolStr;

/// The name of a member. It sorts as text does, but most comparisons end at the first byte, without a call.
#[derive(PartialEq, Eq, RefCast)]
#[repr(transparent)]
pub(super) struct MemberName(str);

impl MemberName {
    #[inline]
    pub(super) fn new(name: &str) -> &Self {
        Self::ref_cast(name)
    }
}

impl Ord for MemberName {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        let (own, other) = (self.0.as_bytes(), other.0.as_bytes());
        own.first().cmp(&other.first()).then_with(|| own.cmp(other))
    }
}

impl PartialOrd for MemberName {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Borrow<MemberName> for SmolStr {
    #[inline]
    fn borrow(&self) -> &MemberName {
        MemberName::new(self)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn names_sort_as_texts_do(one in "[abä\\x00]{0,3}", other in "[abä\\x00]{0,3}") {
            prop_assert_eq!(MemberName::new(&one).cmp(MemberName::new(&other)), one.cmp(&other));
        }
    }
}
