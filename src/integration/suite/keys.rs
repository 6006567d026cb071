//! The keys of the test files of sources, connectors, streams and views, with their help.

use syncline_model::document::{Key, KeyTable};

/// The keys of `sources/<name>.test.yaml`.
#[rustfmt::skip]
pub static SOURCE_TESTS: KeyTable = KeyTable {
    title: "Tests of sources",
    intro: "`sources/<name>.test.yaml`. See [testing](sources.md#testing).",
    keys: &[
        Key::mandatory("source", "the source under test"),
        Key::optional("saved_at", "only in a [saved sample](#saved-samples), whose cases have keys of their own"),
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

/// The keys of `connectors/<name>.test.yaml`.
#[rustfmt::skip]
pub static CONNECTOR_TESTS: KeyTable = KeyTable {
    title: "Tests of connectors",
    intro: "`connectors/<name>.test.yaml`, also in a folder below. See [testing](connectors.md#testing).",
    keys: &[
        Key::mandatory("connector", "the connector under test"),
        Key::mandatory("cases", "").in_list().members(&[
            Key::mandatory("name", ""),
            Key::mandatory("operation", ""),
            Key::optional("input", ""),
            Key::optional("probe", "`true` begins each call with its probe, if it has one"),
            Key::optional("calls", "every request, in order").in_list().members(&[
                Key::optional("step", "the step that makes it, e.g. `lines.2.found`"),
                Key::optional("request", "may leave out members").members(&[
                    Key::optional("method", ""),
                    Key::optional("path", ""),
                    Key::optional("query", ""),
                    Key::optional("follow", "instead of path and query, the address that is followed"),
                    Key::optional("destination", "of a message for a broker"),
                    Key::optional("key", "of a message for a broker"),
                    Key::optional("headers", ""),
                    Key::optional("body", "as data, in any format"),
                    Key::optional("text", "the whole body as it is sent"),
                ]),
                Key::mandatory("answer", "").members(&[
                    Key::optional("status", "200 by default"),
                    Key::optional("headers", ""),
                    Key::optional("body", "a text is taken as it is, e.g. for XML"),
                ]),
            ]),
            Key::optional("result", "may leave out members"),
            Key::optional("failed", "instead of `result`, a part of the reason"),
            Key::optional("dead", "instead of `result`, a part of the reason"),
            Key::optional("uncertain", "instead of `result`, a part of the reason"),
            Key::optional("busy", "instead of `result`, a part of the reason"),
            Key::optional("throttled", "instead of `result`, a part of the reason"),
            Key::optional("refused", "instead of `result`, a part of the reason"),
        ]),
    ],
};

/// The keys of `streams/<name>.test.yaml`.
#[rustfmt::skip]
pub static STREAM_TESTS: KeyTable = KeyTable {
    title: "Tests of streams",
    intro: "`streams/<name>.test.yaml`. See [testing a stream](../systems/brokers.md#testing-a-stream).",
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
            Key::optional("key", "of a record"),
            Key::optional("state", "of a record"),
            Key::optional("fields", "of a record"),
            Key::optional("process_version", "of a record"),
            Key::optional("related", "fields by id"),
            Key::optional("input", "of a call"),
            Key::optional("result", "of a call"),
            Key::mandatory("then", "fields of the answer; null for 404"),
        ]),
    ],
};

/// The keys of a file in `roles/` for the subscribers of master data.
#[doc(hidden)]
#[rustfmt::skip]
pub static SUBSCRIBER_ROLE: KeyTable = KeyTable {
    title: "Roles of subscribers",
    intro: "`roles/<name>.yaml`, for all connectors that subscribe to a process. See [master data](../guides/master-data.md#testing-a-subscription).",
    keys: &[
        Key::mandatory("role", "its name, for `connectors verify --role`"),
        Key::mandatory("subscribers", "the process"),
        Key::optional("fields", "by field: a more exact type than the process has, to which `lint` holds each copy"),
        Key::optional("verify", "its test kit").members(&[
            Key::mandatory("created", "the fields of a new record; `{run}` stands for a unique text"),
            Key::mandatory("changed", "a second value for each"),
            Key::optional("emptied", "the fields that are then emptied"),
            Key::optional("may_fail", "those of them that a system may refuse to empty"),
        ]),
    ],
};
