//! The keys of rules and their test files, with their help.

use syncline_model::document::{Key, KeyTable};

/// The keys of `rights/<any name>.yaml`.
#[rustfmt::skip]
pub static RIGHTS: KeyTable = KeyTable {
    title: "Rights",
    intro: "`rights/<any name>.yaml`. See [rights](access.md#rights).",
    keys: &[
        Key::mandatory("rights", "a list of [rules](#rules)").in_list().table(&RULE),
    ],
};

/// The keys in `rights`.
#[rustfmt::skip]
pub static RULE: KeyTable = KeyTable {
    title: "Rules",
    intro: "In `rights`. Each has `only` or `second_person`.",
    keys: &[
        Key::mandatory("name", "the rule in a few words; a refusal shows it"),
        Key::optional("actions", "the actions that it concerns; without it, all except [`see`](access.md#read-access)"),
        Key::optional("processes", "the processes that it concerns; all without it"),
        Key::optional("when", "expression: the rule applies only if it is true"),
        Key::optional("only", "expression: who may do it"),
        Key::optional("second_person", "[somebody else must approve it](access.md#by-rule): `true`, or a map").or_type("boolean").members(&[
            Key::optional("who", "expression: who can approve, besides having the right to the action"),
            Key::optional("within", "how long a proposed change waits; `7d` by default, at most `90d`"),
            Key::optional("owner", "the team that is notified; by default that of the process"),
        ]),
    ],
};

/// The keys of `rights/<any name>.test.yaml`.
#[rustfmt::skip]
pub static TEST_FILE: KeyTable = KeyTable {
    title: "Tests of rights",
    intro: "`rights/<any name>.test.yaml`.",
    keys: &[
        Key::mandatory("cases", "").in_list().members(&[
            Key::mandatory("name", ""),
            Key::mandatory("who", "").members(&[
                Key::mandatory("name", ""),
                Key::optional("role", ""),
                Key::optional("groups", ""),
            ]),
            Key::mandatory("action", ""),
            Key::optional("what", ""),
            Key::optional("entity", ""),
            Key::optional("state", ""),
            Key::optional("record", ""),
            Key::optional("allowed", "one of them: `true`, or the name of a rule"),
            Key::optional("forbidden_by", "one of them: `true`, or the name of a rule"),
            Key::optional("second_person_by", "one of them: `true`, or the name of a rule"),
        ]),
    ],
};
