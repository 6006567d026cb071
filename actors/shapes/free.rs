//! The key `may_change` of a source or connector.

use syncline_model::document::Item;

/// The members that a system's file lists under `may_change`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct FreeMembers {
    pub(crate) is_all: bool,
    /// The ends of their paths.
    ends: Vec<String>,
}

impl FreeMembers {
    pub(crate) fn has(&self, path: &str) -> bool {
        let is_end = |end: &String| {
            path.strip_suffix(end.as_str()).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        };
        self.ends.iter().any(is_end)
    }

    pub(crate) fn parse(item: &Item<'_>) -> Self {
        if item.node().as_list().is_none() {
            let is_all = item.text().is_some_and(|text| text.value == "all");
            if !is_all {
                item.refuse(
                    "`may_change` is a list of members, or `all`",
                    "write `may_change: [phone, address.city]`",
                );
            }
            return Self { is_all, ends: Vec::new() };
        }
        let ends = item.list().unwrap_or_default();
        let ends =
            ends.iter().filter_map(Item::text).map(|end| end.value.trim_start_matches("body.").to_owned());
        Self { is_all: false, ends: ends.collect() }
    }
}
