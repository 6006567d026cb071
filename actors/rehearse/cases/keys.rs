//! The keys of the test files of processes, with their help.

use syncline_expr::keys::SUBSCRIPTION;
use syncline_model::document::{Key, KeyTable};

/// The keys of `processes/<name>.test.yaml`.
#[rustfmt::skip]
pub static TEST_FILE: KeyTable = KeyTable {
    title: "Test files",
    intro: "`processes/<name>.test.yaml`. See [testing](processes.md#testing).",
    keys: &[
        Key::mandatory("process", "the process under test"),
        Key::optional("version", "its version; the newest by default"),
        Key::optional("from", "who sends the messages, unless a step says otherwise"),
        Key::optional("roles", "by `role` or `role.operation`: whether it counts as filled; as in `company.yaml` by default"),
        Key::optional("people", "as in [people](#people)"),
        Key::optional("data", "default data, by message"),
        Key::optional("answers", "what `run` answers, by effect"),
        Key::optional("replies", "the message that another record sends back, by effect"),
        Key::optional("subscribers", "systems that [subscribe](#subscribes) to the master data").by_name().table(&SUBSCRIPTION),
        Key::mandatory("cases", "").in_list().members(&[
            Key::mandatory("name", ""),
            Key::optional("roles", "more of them, for this case"),
            Key::optional("key", "the record's business key"),
            Key::optional("begins", "the day or time at which the case begins"),
            Key::mandatory("steps", "see [steps](#steps)").in_list().table(&STEP),
        ]),
    ],
};

/// The keys in `steps` of a case.
#[rustfmt::skip]
pub static STEP: KeyTable = KeyTable {
    title: "Steps",
    intro: "In `steps` of a case.",
    keys: &[
        Key::optional("when", "a message, `<effect>.ok` (`.failed`, `.dead`, `.cancelled`), `retry` or `resolve`"),
        Key::optional("wait", "let this time pass"),
        Key::optional("decide", "take a choice of the open hold, or an action"),
        Key::optional("confirms", "with `decide`: the sentence that the person confirms"),
        Key::optional("run", "`true`: answer every effect that waits"),
        Key::optional("then", "[what must be true](#expectations) now").table(&EXPECTATION),
        Key::group("with a message", "").members(&[
            Key::optional("data", ""),
            Key::optional("from", "its sender"),
        ]),
        Key::group("with an answer", "").members(&[
            Key::optional("result", ""),
            Key::optional("detail", ""),
            Key::optional("status", "the HTTP status"),
            Key::optional("nth", "which of several waiting calls of that name; the first by default"),
        ]),
        Key::group("with `retry`", "").members(&[
            Key::optional("set", "fields to correct"),
            Key::optional("by", "who does it"),
            Key::optional("class", "of the exception that is meant"),
        ]),
        Key::group("with `resolve`", "").members(&[
            Key::optional("result", "one of them"),
            Key::optional("to", "one of them"),
            Key::optional("cancel", "one of them"),
            Key::optional("by", ""),
            Key::optional("class", ""),
        ]),
        Key::group("with `decide`", "").members(&[
            Key::optional("set", "corrected data by path"),
            Key::optional("data", "values that the choice asks for"),
            Key::optional("by", ""),
            Key::optional("reason", ""),
        ]),
    ],
};

/// The keys in `then` of a step.
#[rustfmt::skip]
pub static EXPECTATION: KeyTable = KeyTable {
    title: "Expectations",
    intro: "In `then` of a step.",
    keys: &[
        Key::optional("state", "the state"),
        Key::optional("verdict", "`applied`, `deferred`, `ignored`, `rejected` or `duplicate`"),
        Key::optional("ended", "`completed`, `cancelled`, `failed` or `not`"),
        Key::optional("stuck", "`true` if an exception of the class `mapping` or `stalled` is open"),
        Key::optional("fields", "values of fields; which system wrote them last"),
        Key::optional("written_by", "values of fields; which system wrote them last"),
        Key::optional("calls", "effects that were sent, as a list or with their input; effects that were cancelled"),
        Key::optional("called_off", "effects that were sent, as a list or with their input; effects that were cancelled"),
        Key::optional("systems", "of master data: `in_sync`, `pending`, `failed`, `stale` or `not_told`, by system"),
        Key::optional("reached", "milestones"),
        Key::optional("missed", "milestones"),
        Key::optional("exceptions", "the open exceptions").in_list().members(&[
            Key::optional("class", ""),
            Key::optional("owner", ""),
            Key::optional("summary", ""),
        ]),
    ],
};
