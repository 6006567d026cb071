//! The keys of a saved sample, with their help.

use syncline_model::document::{Key, KeyTable};

/// The keys of `sources/<name>.sample.test.yaml`.
#[rustfmt::skip]
pub static SAMPLE: KeyTable = KeyTable {
    title: "Saved samples",
    intro: "`sources/<name>.sample.test.yaml`, which [`connectors check --save`](../guides/first-contact.md#save-a-sample) writes.",
    keys: &[
        Key::mandatory("source", "the source of the documents"),
        Key::mandatory("saved_at", "the time of every decision in the replay"),
        Key::mandatory("cases", "").in_list().members(&[
            Key::mandatory("name", ""),
            Key::mandatory("then", "the end of the document's plan"),
            Key::mandatory("type", "the document's type"),
            Key::mandatory("body", "the document"),
            Key::optional("answers", "of the systems that were asked, in order").in_list().members(&[
                Key::mandatory("call", ""),
                Key::optional("result", ""),
                Key::optional("refused", "instead of `result`, the reason"),
            ]),
        ]),
    ],
};
