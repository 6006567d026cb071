//! The keys of the files that define types, functions, named expressions and roles, with their help.

use crate::document::{Key, KeyTable};

/// The keys of a file in `types/`.
#[rustfmt::skip]
pub static TYPES: KeyTable = KeyTable {
    title: "Types",
    intro: "`types/<name>.yaml`. See [types](roles.md#types).",
    keys: &[
        Key::optional("types", "by name: a type, `[type]` for a list, words as `open | paid`, or `{member: type, optional?: type}`"),
        Key::optional("objects", "by name: the members of [another system's object](roles.md#declaring-what-a-system-sends)"),
        Key::optional("tables", "by table: its [typed columns](expressions.md#typed-columns), each `country`, `rate`, `code`, `text` or a list of choices; `name?` may be empty"),
        Key::optional("unversioned", "names of types that are not part of a process's version: a change applies to running records"),
    ],
};

/// The keys of a file in `functions/`.
#[rustfmt::skip]
pub static FUNCTIONS: KeyTable = KeyTable {
    title: "Functions",
    intro: "`functions/<name>.yaml`. See [your own functions](expressions.md#your-own-functions).",
    keys: &[Key::mandatory("functions", "by name").by_name().members(&[
        Key::optional("takes", "the type of each parameter, in order; `name?` may be null"),
        Key::optional("returns", "the type of the result"),
        Key::optional("returns?", "instead of `returns`, if the result may be null"),
        Key::optional("let", "named steps, in order"),
        Key::mandatory("is", "the result: an expression, or a map of them, in which `key?` leaves out what is absent or null"),
        Key::optional("examples", "a list, each with the arguments by name and the result as `is`"),
        Key::optional("versioned", "`false`: it is not part of a process's version, and a change applies to running records"),
    ])],
};

/// The keys of a file in `expressions/`.
#[rustfmt::skip]
pub static EXPRESSIONS: KeyTable = KeyTable {
    title: "Named expressions",
    intro: "`expressions/<name>.yaml`. See [named expressions](expressions.md#named-expressions).",
    keys: &[Key::mandatory("expressions", "by `name(parameter, …)`: an expression over its parameters")],
};

/// The keys of a file in `roles/`.
#[rustfmt::skip]
pub static ROLE: KeyTable = KeyTable {
    title: "Roles",
    intro: "`roles/<name>.yaml`. See [roles](roles.md).",
    keys: &[
        Key::mandatory("role", "the name that processes call"),
        Key::mandatory("operations", "by name").by_name().members(&[
            Key::mandatory("input", "types"),
            Key::mandatory("returns", "types"),
            Key::optional("optional", "`true`: a connector may leave it out"),
            Key::optional("guarded", "with `shared`, `true`: it has `idempotency: none` if it has steps"),
        ]),
        Key::optional("shared", "by name: [operations with steps](roles.md#shared-operations) that each connector gets which `fills` the role").by_name(),
        Key::optional("declarations", "with `shared`, by name: the meaning of each word that a connector may declare").by_name(),
        Key::optional("leaves", "the fields with text that a [central system](../operating/regions.md#posting-centrally) must get"),
        Key::optional("verify", "its [test kit](#test-kits)"),
    ],
};

/// The keys of `company.yaml`.
#[rustfmt::skip]
pub static COMPANY: KeyTable = KeyTable {
    title: "Company",
    intro: "`company.yaml`, beside the folders.",
    keys: &[
        Key::mandatory("roles", "by role: the connector that fills it, or `none`, the default"),
        Key::optional("central", "by connector that is [outside the region](../operating/regions.md#posting-centrally): further fields that it may get"),
    ],
};
