//! The keys of process files, with their help.

use syncline_expr::keys::OWNER;
use syncline_model::class::keys::CLASS;
use syncline_model::document::{Key, KeyTable};

/// The keys of `processes/<name>.yaml`.
#[rustfmt::skip]
pub static PROCESS: KeyTable = KeyTable {
    title: "Processes",
    intro: "`processes/<name>.yaml`. See [processes](processes.md).",
    keys: &[
        Key::mandatory("process", "the name; records are called `<name>/<key>`"),
        Key::mandatory("version", "a number; a changed process needs a higher one"),
        Key::optional("as", "another name by which expressions read its fields, also in migrations and views"),
        Key::optional("title", "the name for people"),
        Key::mandatory("owner", "its [owner](#owner)").table(&OWNER),
        Key::optional("class", "its [class](#class)").table(&CLASS),
        Key::optional("region", "the [region](../operating/regions.md) that keeps all its records"),
        Key::mandatory("initial", "the state in which a record begins"),
        Key::optional("fields", "[the data](#fields) that a record holds").by_name().or_type("string array").table(&FIELD),
        Key::optional("amount", "the amount at stake, for [the inbox](../guides/exceptions.md#the-inbox)").members(&[
            Key::mandatory("field", "names money or a number"),
            Key::optional("currency", "with a number: names a text"),
        ]),
        Key::optional("record", "`true` for [master data](../guides/master-data.md) that other systems subscribe to, or a map").or_type("boolean").members(&[
            Key::mandatory("when", "it is sent only once this is true"),
        ]),
        Key::optional("match", "[the rules](#match-rules) by which a system's copy is matched to a record, the strongest first").or_list().or_type("string").table(&MATCH_RULE),
        Key::optional("personal", "its [personal data](../guides/privacy.md)").members(&[
            Key::mandatory("fields", "paths that identify the person"),
            Key::optional("also", "further paths to erase"),
            Key::optional("of", "expression: the records that it belongs to"),
            Key::optional("keep_years", "the years for which the law requires it to be kept"),
            Key::optional("erase_in", "states that allow an erasure"),
            Key::optional("reusable", "`true` if an erased record accepts new messages"),
        ]),
        Key::optional("compare_ids", "the time between two [comparisons of ids](../guides/first-sync.md#deletions), or `never`; default `1d`"),
        Key::optional("brake", "[limits](../guides/master-data.md#the-brake) the changes of one system to master data, in an hour").members(&[
            Key::mandatory("changes", "the share of its copies with overwritten values: `5%`"),
            Key::mandatory("deletions", "the share of its copies that are deleted or archived"),
            Key::optional("at_least", "the number of changes that always pass; 25 by default"),
        ]),
        Key::mandatory("messages", "[the messages](#messages) that it understands").by_name().table(&MESSAGE),
        Key::mandatory("effects", "[the calls and messages](#effects) that it may send").by_name().table(&EFFECT),
        Key::mandatory("states", "[its states](#states)").by_name().table(&STATE),
        Key::optional("rules", "the [built-in rules](processes.md#built-in-rules) that decide in place of transitions").members(&[
            Key::mandatory("use", "`order`, `invoice`, `payment` or `payout`"),
            Key::mandatory("edition", "a number; rules book the same way as long as it stays"),
            Key::optional("given", "by name: expressions for the settings, hooks and texts that they ask for").by_name(),
        ]),
        Key::optional("anywhere", "[transitions](#transitions) that apply in every state, by trigger").by_name().or_list().table(&TRANSITION),
        Key::optional("milestones", "[deadlines](#milestones)").by_name().table(&MILESTONE),
        Key::optional("head", "expressions by label, for [the top of its page](processes.md#a-records-page)").by_name(),
        Key::optional("actions", "[choices](#choices) with a `command` that its page offers without a hold").by_name().table(&CHOICE),
        Key::optional("page", "the rest of [its page](#page)").table(&PAGE),
        Key::optional("close", "its part in [the month-end close](#close)").table(&CLOSE),
        Key::optional("outside_close", "instead of `close`: why its money is left out; the close shows it"),
        Key::optional("goal", "the milestone at which a record is done, for [figures](../guides/reports.md#comparing-periods); by default its end with `end: completed`"),
        Key::optional("usual_path", "the states in which most records stay, in order, for [its map](../guides/reports.md#running-records)"),
        Key::optional("types", "[its own](../guides/changes.md#process-versions), which replace shared ones of the same name"),
        Key::optional("expressions", "[its own](../guides/changes.md#process-versions), which replace shared ones of the same name"),
        Key::optional("functions", "[its own](../guides/changes.md#process-versions), which replace shared ones of the same name"),
    ],
};

/// The keys of a rule in `match`.
#[rustfmt::skip]
pub static MATCH_RULE: KeyTable = KeyTable {
    title: "Match rules",
    intro: "In `match`, a list. The word `key` stands for a stored key. See [first sync](../guides/first-sync.md).",
    keys: &[
        Key::optional("same", "a field, or a list of fields that must all be equal"),
        Key::optional("as", "how `same` compares: `text` (default), `code`, `email`, `name`"),
        Key::optional("similar", "instead of `same`: a name; similar ones are suggested to a person"),
    ],
};

/// The keys in `fields`, by name.
#[rustfmt::skip]
pub static FIELD: KeyTable = KeyTable {
    title: "Fields",
    intro: "In `fields`, by name. Short form: `name: text`.",
    keys: &[
        Key::mandatory("type", "`text`, `number`, `bool`, `date`, `money`, `price`, `list`, `map`, `any`, or another [type](roles.md#types)"),
        Key::optional("owner", "the [system that owns it](processes.md#field-ownership)"),
        Key::optional("conflict", "if another system writes it: `hold` (default), `reject`, `accept`. Without an owner: `latest` of [two edits](../guides/master-data.md#two-edits-of-one-field) wins"),
        Key::optional("prefer", "without an owner: a list of systems. If two of them edit the field, the one that is listed first wins"),
        Key::optional("members", "how a map is [merged](../guides/master-data.md#maps): `separate` (default), `whole`, `entries`"),
        Key::optional("mask", "whether only its [last four characters](processes.md#masking) are shown"),
        Key::optional("search", "`true` if people [find the record](processes.md#search) by its value"),
        Key::optional("search_by", "a list of its members by which people [find the record](processes.md#search), e.g. `[customer.email]`"),
        Key::optional("large", "`true` for a [long list](processes.md#long-lists)"),
        Key::optional("by_hand", "whether people [may correct it](../operating/access.md#a-second-person)"),
    ],
};

/// The keys in `messages`, by name.
#[rustfmt::skip]
pub static MESSAGE: KeyTable = KeyTable {
    title: "Messages",
    intro: "In `messages`, by name.",
    keys: &[
        Key::mandatory("is", "`event` (something happened) or `command` (somebody asks for something)"),
        Key::optional("starts", "`true` if it may begin a new record"),
        Key::optional("data", "the [type](roles.md#types) of its data"),
        Key::optional("business_key", "expression; a second message with the same value is a duplicate, whatever its id"),
        Key::optional("revision", "expression; an older revision than the newest seen is ignored"),
        Key::optional("out_of_turn", "if the state has no transition for it: `defer` (default for events), `reject` (default for commands), `ignore`, or `hold`: as `defer`, with an exception if it is never used"),
    ],
};

/// The keys in `effects`, by name.
#[rustfmt::skip]
pub static EFFECT: KeyTable = KeyTable {
    title: "Effects",
    intro: "In `effects`, by name. Each has `call` or `send`.",
    keys: &[
        Key::optional("when", "condition; if it is false, the effect is left out"),
        Key::optional("call", "`connector.operation` or `role.operation`; or a map of expressions, to choose among connectors that have the same operation").or_type("string").members(&[
            Key::mandatory("connector", ""),
            Key::mandatory("operation", ""),
        ]),
        Key::optional("send", "a [message to another record](processes.md#messages-between-records)").members(&[
            Key::mandatory("to", "").members(&[
                Key::optional("process", ""),
                Key::optional("key", ""),
                Key::optional("entity", "instead of both, a whole id"),
            ]),
            Key::optional("event", "its name; one of the two"),
            Key::optional("command", "its name; one of the two"),
            Key::optional("forward", "built-in processes only"),
        ]),
        Key::optional("each", "expression: a list: one call or message for each element, which `with` and `send.to` know as `item`"),
        Key::optional("with", "mapping: what is sent"),
        Key::optional("keep", "fields to set from the answer"),
        Key::optional("undo", "the effect that undoes this one (compensation)"),
        Key::optional("failure", "where a failure goes: `transition` (default: the state handles `<effect>.failed`), `exception`, `ignore`"),
    ],
};

/// The keys in `states`, by name.
#[rustfmt::skip]
pub static STATE: KeyTable = KeyTable {
    title: "States",
    intro: "In `states`, by name.",
    keys: &[
        Key::optional("set", "fields to set on entry"),
        Key::optional("call", "effects to send on entry. With `rules`: those that it waits for"),
        Key::optional("interrupts", "with `rules`: the step of `usual_path` below which its map shows it"),
        Key::optional("always", "transitions that are tried at once").or_list().table(&TRANSITION),
        Key::optional("on", "transitions by [trigger](processes.md#transitions)").by_name().or_list().table(&TRANSITION),
        Key::optional("after", "transitions by time spent in the state: `{4h: …}`").by_name().or_list().table(&TRANSITION),
        Key::optional("every", "the same, repeated: `{1d: …}`").by_name().or_list().table(&TRANSITION),
        Key::optional("at", "a list of dates").in_list().members(&[
            Key::mandatory("time", "expression"),
            Key::optional("before", "a duration"),
            Key::group("[transition keys](#transitions)", "").table(&TRANSITION),
        ]),
        Key::optional("hold", "a person must decide, see [holds](#holds)").table(&HOLD),
        Key::optional("waits_for", "the outside messages for which the state may wait without a timer ([why](processes.md#what-a-state-waits-for))"),
        Key::optional("commit", "`true`: earlier steps are no longer undone"),
        Key::optional("end", "the record ends here: `completed`, `cancelled` or `failed`"),
        Key::optional("reopen", "with `end`: by event: the state into which that event puts an ended record back").by_name(),
    ],
};

/// The keys in `always`, `on`, `after`, `every`, `at` and `anywhere`.
#[rustfmt::skip]
pub static TRANSITION: KeyTable = KeyTable {
    title: "Transitions",
    intro: "In `always`, `on`, `after`, `every`, `at` and `anywhere`. One, or a list of which the first that applies is taken.",
    keys: &[
        Key::optional("when", "expression; the transition applies only if it is true"),
        Key::optional("second_person", "expression: the person who asked. This message must come from somebody else ([details](../operating/access.md#a-second-person))"),
        Key::optional("set", "fields to set; `name?` leaves the field alone if the source is absent"),
        Key::optional("call", "effects to send"),
        Key::optional("undo", "expression with the reason: undo every completed step, the last one first"),
        Key::optional("to", "the next state"),
        Key::optional("due", "with `rules`, in place of all these: the word that a timer passes to them"),
        Key::optional("except", "in `anywhere` only: states in which it does not apply"),
    ],
};

/// The keys in `hold`.
#[rustfmt::skip]
pub static HOLD: KeyTable = KeyTable {
    title: "Holds",
    intro: "In `hold`. See [forms and choices](processes.md#forms-and-choices).",
    keys: &[
        Key::mandatory("reason", "expression: the sentence that people read"),
        Key::optional("missing", "expression: a list of what is missing"),
        Key::optional("owner", "the team that decides; by default the process's owner"),
        Key::optional("owner_by", "`owner` as an expression"),
        Key::optional("cause", "expression: a text by which holds are grouped in [the inbox](../guides/exceptions.md#the-inbox). Write `reason` to group by the whole sentence. By default, the reason without its ids and numbers"),
        Key::optional("fix", r#"[the inputs](#inputs) for data that the person may correct, by path: `account_id`, `shipping.city`, or `"lines[].tax_class"` for each element of a list"#).by_name().or_type("string").table(&INPUT),
        Key::optional("choices", "[the choices](#choices), by the words on their buttons; without it, one to try again").by_name().table(&CHOICE),
    ],
};

/// The keys in `fix` of a hold, and in `ask` of a choice.
#[rustfmt::skip]
pub static INPUT: KeyTable = KeyTable {
    title: "Inputs",
    intro: "In `fix` of a hold, and in `ask` of a choice. Short form: the label alone.",
    keys: &[
        Key::optional("label", "its label; made of the name by default"),
        Key::optional("type", "`text` (default), `number` or `bool`, if the field has no type of its own"),
        Key::optional("choices", "the allowed values: a list, a map from value to label, or an expression that gives one of these"),
        Key::optional("help", "a hint for filling it in"),
        Key::optional("currency", "expression: makes it an amount in this currency"),
        Key::optional("max", "expression: the highest number"),
        Key::optional("of", r#"in a list: an expression that names the element (`item`), e.g. `"item.sku"`"#),
        Key::optional("where", "in a list: only elements for which this is true"),
    ],
};

/// The keys in `choices` of a hold.
#[rustfmt::skip]
pub static CHOICE: KeyTable = KeyTable {
    title: "Choices",
    intro: "In `choices` of a hold, and in `actions`. Each does one thing.",
    keys: &[
        Key::optional("label", "the text on its button; the API and rules still use its name"),
        Key::optional("retry", "`true`: write the corrected data and try again"),
        Key::optional("to", "write the corrected data and go to this state"),
        Key::optional("answer", "with `rules`, in place of `to`: write the corrected data and pass them this word"),
        Key::optional("command", "send this command in the person's name; `with` is a mapping of its data"),
        Key::optional("with", "send this command in the person's name; `with` is a mapping of its data"),
        Key::optional("cancel", "`true`: cancel the record"),
        Key::optional("call", "effects to send, e.g. a command to another record; the hold stays open"),
        Key::optional("ask", "what the person must enter: a name, a list of names, or [inputs](#inputs) by name. It is added to the data of the command; `reason` is also the reason in the audit trail"),
        Key::optional("confirm", "[the question](processes.md#confirming) before money moves").members(&[
            Key::mandatory("text", "expression: a sentence"),
            Key::optional("amount", "expression: the money"),
            Key::optional("books", "the effects that book it"),
        ]),
        Key::optional("when", "it is offered only while this is true"),
        Key::optional("allocate", "in `actions`: a screen that [divides money](processes.md#a-records-page)").members(&[
            Key::mandatory("among", "a process with `page.open`"),
            Key::mandatory("amount", "expression: the money"),
            Key::optional("text", "expression: the payer's text"),
            Key::optional("suggest", "expression: keys to list too"),
        ]),
    ],
};

/// The keys in `milestones`, by name.
#[rustfmt::skip]
pub static MILESTONE: KeyTable = KeyTable {
    title: "Milestones",
    intro: "In `milestones`, by name.",
    keys: &[
        Key::mandatory("reached_in", "the states that count as reached"),
        Key::optional("within", "the time allowed since the record began; required, unless the milestone has `counts` and no `escalate`"),
        Key::optional("escalate", "effects to send when the time is over"),
        Key::optional("counts", "the title of a figure: how many reached it"),
        Key::optional("saves", "the title of a figure: how many reached it without a person"),
    ],
};

/// The keys in `close`.
#[rustfmt::skip]
pub static CLOSE: KeyTable = KeyTable {
    title: "Close",
    intro: "In `close`. Its expressions read only the fields, `entity.key` and `entity.status`. See [the month-end close](../guides/reports.md#month-end-close).",
    keys: &[
        Key::optional("when", "the condition under which a record counts, e.g. once it is shipped"),
        Key::optional("company", "the company in whose totals it counts; a constant gives it [its own close](../guides/reports.md#companies)"),
        Key::optional("zone", "a constant: the time zone in which its days end; default `'UTC'`"),
        Key::optional("day", "the date under which a record counts; if absent or null, the day on which it began"),
        Key::mandatory("interface", "the system that reported the money"),
        Key::mandatory("currency", "the money that was reported"),
        Key::mandatory("total", "the money that was reported"),
        Key::mandatory("parts", "where that money is now: amounts by name, which must add up to the total"),
        Key::optional("open_items", "headings by part: a record with money in that part is listed there").by_name(),
        Key::optional("unsettled", "by state in which a record is not in step").by_name().members(&[
            Key::mandatory("with", "the other system"),
            Key::mandatory("why", "a plain text"),
            Key::optional("amount", "the total by default"),
        ]),
    ],
};

/// The keys in `page`.
#[rustfmt::skip]
pub static PAGE: KeyTable = KeyTable {
    title: "Page",
    intro: "In `page`. See [a record's page](processes.md#a-records-page).",
    keys: &[
        Key::optional("number", "expression; the key by default"),
        Key::optional("status", "expression; the state by default"),
        Key::optional("party", "expression: the customer or payer"),
        Key::optional("total", "expression: money"),
        Key::optional("open", "expression: the money that `allocate` may give it"),
        Key::optional("due", "expression: a day"),
        Key::optional("summary", "expression: a sentence that explains the status"),
        Key::optional("related", "expression: ids of records, besides those in `head`"),
        Key::optional("mentioned_in", "processes whose exceptions it shows, if a searched field has its number or party"),
        Key::optional("details", "expressions by label").by_name(),
        Key::optional("history", "expressions by message or outcome: a sentence, or null").by_name(),
        Key::optional("systems", "documents in other systems, by effect").by_name().members(&[
            Key::mandatory("label", "its type"),
            Key::optional("number", "expression; the result's by default"),
            Key::optional("amount", "expression: the money that the system confirmed"),
            Key::optional("ours", "expression: the money that it should have now"),
            Key::optional("status", "expression"),
        ]),
        Key::optional("undo", "by choice or action: the action that takes it back").by_name(),
    ],
};
