//! The keys of the test files of sources, streams and views, with their help.

use syncline_model::document::{Key, KeyTable};

/// The keys of `sources/<name>.test.yaml`.
#[rustfmt::skip]
pub static SOURCE_TESTS: KeyTable = KeyTable {
    title: "Tests of sources",
    intro: "`sources/<name>.test.yaml`. See [testing](sources.md#testing).",
    keys: &[
        Key::mandatory("source", "the source under test"),
        Key::mandatory("cases", "").in_list().members(&[
            Key::mandatory("name", ""),
            Key::optional("headers", "or the properties of a message from a queue"),
            Key::optional("body", "a text is taken as it is, e.g. for XML"),
            Key::optional("file", "instead, for a source that only reads files: a file's name and content"),
            Key::optional("text", "instead, for a source that only reads files: a file's name and content"),
            Key::optional("type", "of a polled item or a row"),
            Key::optional("then", "the messages that it becomes, in order").in_list().members(&[
                Key::optional("event", ""),
                Key::optional("command", ""),
                Key::optional("to", ""),
                Key::optional("data", "may leave out members"),
                Key::optional("quarantined", "for a row of a file"),
            ]),
            Key::optional("quarantined", "instead of `then`, a part of the reason"),
        ]),
    ],
};

/// The keys of `streams/<name>.test.yaml`.
#[rustfmt::skip]
pub static STREAM_TESTS: KeyTable = KeyTable {
    title: "Tests of streams",
    intro: "`streams/<name>.test.yaml`. See [testing a stream](brokers.md#testing-a-stream).",
    keys: &[
        Key::mandatory("stream", "the stream under test"),
        Key::mandatory("cases", "").in_list().members(&[
            Key::mandatory("name", ""),
            Key::mandatory("record", "e.g. `order/WEB-1`"),
            Key::mandatory("steps", "").in_list().members(&[
                Key::mandatory("when", ""),
                Key::optional("data", ""),
                Key::optional("from", ""),
                Key::optional("then", ""),
            ]),
        ]),
    ],
};

/// The keys of `views/<name>.test.yaml`.
#[rustfmt::skip]
pub static VIEW_TESTS: KeyTable = KeyTable {
    title: "Tests of views",
    intro: "`views/<name>.test.yaml`.",
    keys: &[
        Key::mandatory("view", ""),
        Key::mandatory("version", ""),
        Key::mandatory("cases", "").in_list().members(&[
            Key::mandatory("name", ""),
            Key::optional("key", "of an entity"),
            Key::optional("state", "of an entity"),
            Key::optional("fields", "of an entity"),
            Key::optional("process_version", "of an entity"),
            Key::optional("related", "fields by id"),
            Key::optional("input", "of a call"),
            Key::optional("result", "of a call"),
            Key::mandatory("then", "fields of the answer; null for 404"),
        ]),
    ],
};
