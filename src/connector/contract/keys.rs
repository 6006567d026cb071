//! The keys of connector files, with their help.

use syncline_expr::keys::{OWNER, SUBSCRIPTION};
use syncline_formats::keys::FORMAT;
use syncline_model::class::keys::CLASS;
use syncline_model::document::{Key, KeyTable};

/// The keys of `connectors/<name>.yaml`.
#[rustfmt::skip]
pub static CONNECTOR: KeyTable = KeyTable {
    title: "Connectors",
    intro: "`connectors/<name>.yaml`. See [connectors](connectors.md).",
    keys: &[
        Key::mandatory("connector", "the name that processes use"),
        Key::optional("title", "the name for people"),
        Key::mandatory("owner", "its [owner](#owner)").table(&OWNER),
        Key::optional("class", "its [class](#class)").table(&CLASS),
        Key::mandatory("base_url", r#"the address, or `{ref: "env:NAME"}`; `amqps://` for a [broker](../systems/brokers.md#rabbitmq), `kafkas://` and `natss://` for [Kafka and NATS](../systems/brokers.md#kafka)"#),
        Key::mandatory("auth", "[how Syncline signs in](#auth)").table(&AUTH),
        Key::optional("mode", "`watch`: [it never writes](../guides/watch.md); `write` by default"),
        Key::optional("watch", "").members(&[
            Key::optional("within", "15m"),
            Key::optional("write", "the records that are handed over").in_list().members(&[
                Key::mandatory("from", ""),
                Key::optional("share", ""),
                Key::optional("when", ""),
            ]),
        ]),
        Key::optional("session", "a session token, which the system requires for calls that write").members(&[
            Key::mandatory("path", ""),
            Key::optional("headers", ""),
            Key::mandatory("take", "the header to keep"),
            Key::optional("lasts", "20m by default"),
        ]),
        Key::optional("limits", "").members(&[
            Key::optional("concurrency", "4 by default"),
            Key::optional("rate", "e.g. `100/s`, `600/m`"),
            Key::optional("burst", ""),
            Key::optional("daily", "a [daily budget](connectors.md#daily-budget)").members(&[
                Key::mandatory("calls", ""),
                Key::optional("reserve", "a tenth by default, and none with `left`"),
                Key::optional("left", "expression"),
                Key::optional("resets", "a time zone"),
            ]),
        ]),
        Key::optional("timeout", "for one call; 10s by default"),
        Key::optional("retry", "exponential backoff").members(&[
            Key::optional("base", "200ms"),
            Key::optional("cap", "1m"),
            Key::optional("within", "24h"),
            Key::optional("attempts_max", "1000"),
        ]),
        Key::optional("api_version", "the pinned version of the API, for a [warning before its end](connectors.md#the-end-of-an-api)").members(&[
            Key::mandatory("name", ""),
            Key::mandatory("ends", "a date"),
        ]),
        Key::optional("breaker", "circuit breaker; 10 failures and 5s by default").members(&[
            Key::mandatory("failures", "how many in a row open it"),
            Key::mandatory("open_for", ""),
        ]),
        Key::optional("ordered", "`true`: calls of one record leave in the order of their decisions"),
        Key::optional("schema", "for a [database](../systems/databases.md#connecting) (`postgres://`, `mysql://`): the file in `databases/` that its statements are checked against"),
        Key::optional("may_change", "members of its answers whose [changes](../guides/vendor-changes.md#turning-it-off) hold nothing, e.g. `[fax, address.city]`, or `all`"),
        Key::optional("response_max", "bytes of an answer that are read; 1 MiB by default"),
        Key::optional("link", "the address at which people see a document, e.g. `https://erp.example/orders/{id}` ([links](connectors.md#links))"),
        Key::optional("links", "such addresses by the kind of document, which may be relative to `base_url`").members(&[
            Key::optional("order", "in a shop"),
            Key::optional("sales_order", "in an ERP"),
            Key::optional("invoice", "in an ERP"),
        ]),
        Key::optional("format", "the [format](#format) of all its operations").or_type("string").table(&FORMAT),
        Key::optional("answer", "the [format](#format) of all its operations").or_type("string").table(&FORMAT),
        Key::optional("operations", "[what can be called](#operations); a broker that is only read needs none; `{}` for a [schema registry](formats.md#schema-registry)").by_name().table(&OPERATION),
        Key::optional("fills", "a role whose [shared operations](roles.md#shared-operations) it gets").members(FILLS),
        Key::optional("outcomes", "[outcomes](#outcomes) of all operations, tried after their own").in_list().table(&OUTCOME),
        Key::optional("receives", "the members that any of its answers may have, such as those of an error, [declared](roles.md#declaring-what-a-system-sends) for `lint`"),
        Key::optional("objects", "by name: the objects of the system, as in a file of [types](#types)"),
        Key::optional("strict", "`true`: a 2xx answer without [the declared shape](connectors.md#unexpected-answers) is `unclear`, not a success"),
        Key::optional("checks", "[steps](#steps-of-an-operation) that only read, for `syncline connectors check`").by_name().table(&STEP),
        Key::optional("subscribes", "[master data](#subscribes) whose changes this system wants").by_name().table(&SUBSCRIPTION),
        Key::optional("reconcile", "[records that are compared](#reconcile)").by_name().table(&RECONCILE),
        Key::optional("sandbox", "`true`: secrets may have a `default` in the file"),
        Key::optional("insecure", "`true`: plain HTTP to other machines is accepted"),
        Key::optional("allow_private", "`true`: the address may be in a private network"),
    ],
};

/// The keys in `auth`.
#[rustfmt::skip]
pub static AUTH: KeyTable = KeyTable {
    title: "Auth",
    intro: "In `auth`.",
    keys: &[
        Key::mandatory("scheme", "`none`, `headers` (only those), or one of the following"),
        Key::group("for `basic`", "").members(&[
            Key::mandatory("username", ""),
            Key::mandatory("password", ""),
            Key::optional("mechanism", "for Kafka: `plain`, the default, `scram-sha-256` or `scram-sha-512`"),
        ]),
        Key::group("for `api_key`", "").members(&[
            Key::mandatory("header", ""),
            Key::mandatory("value", ""),
        ]),
        Key::group("for `bearer`", "").members(&[
            Key::mandatory("token", ""),
        ]),
        Key::group("for `oauth2_client_credentials`", "").members(&[
            Key::mandatory("client_id", ""),
            Key::mandatory("client_secret", ""),
            Key::optional("scope", ""),
            Key::group("[token keys](#token-requests)", "").table(&TOKEN_REQUEST),
        ]),
        Key::group("for `oauth2_authorization_code`", "a person [signs in](connectors.md#authentication)").members(&[
            Key::mandatory("authorize_url", ""),
            Key::mandatory("client_id", ""),
            Key::optional("scope", ""),
            Key::optional("client_secret", "not for a public client"),
            Key::mandatory("redirect_url", "the address of a node's `/connect/callback`, as the vendor knows it"),
            Key::mandatory("sealing_key", "encrypts the tokens in the store; one key in each line, the newest first"),
            Key::optional("authorize_parameters", "added to `authorize_url`"),
            Key::optional("refresh_lasts", "the life of an unused refresh token, unless answers state it"),
            Key::group("[token keys](#token-requests)", "").table(&TOKEN_REQUEST),
        ]),
        Key::group("for `oauth2_jwt_bearer`", "a signed statement about whom Syncline acts for").members(&[
            Key::mandatory("client_id", ""),
            Key::mandatory("subject", ""),
            Key::mandatory("assertion", ""),
            Key::optional("scope", ""),
            Key::group("[token keys](#token-requests)", "").table(&TOKEN_REQUEST),
        ]),
        Key::group("for `oauth1`", "").members(&[
            Key::mandatory("consumer_key", ""),
            Key::mandatory("consumer_secret", ""),
            Key::mandatory("token", ""),
            Key::mandatory("token_secret", ""),
            Key::optional("realm", "NetSuite: the account"),
            Key::optional("hash", "`sha256`, the default, or `sha1`"),
        ]),
        Key::group("for `aws_sigv4`", "").members(&[
            Key::optional("access_key", ""),
            Key::optional("secret_key", ""),
            Key::optional("session_token", ""),
            Key::mandatory("region", ""),
            Key::mandatory("service", ""),
            Key::optional("web_identity", "[instead of keys](connectors.md#roles-of-aws)").members(&[
                Key::mandatory("role", ""),
                Key::mandatory("token_file", ""),
                Key::optional("sts_url", ""),
            ]),
        ]),
        Key::group("for `digest`", "MD5 or SHA-256, also as a session").members(&[
            Key::mandatory("username", ""),
            Key::mandatory("password", ""),
        ]),
        Key::group("for `hmac`", "each request is [signed](connectors.md#signed-requests)").members(&[
            Key::mandatory("secret", ""),
            Key::mandatory("signed", "the text that is signed, with fields in braces"),
            Key::mandatory("sends", "templates by name").members(&[
                Key::optional("headers", ""),
                Key::optional("query", ""),
            ]),
            Key::optional("key_id", "the system's name for the secret"),
            Key::optional("algorithm", "`sha1`, `sha256` (default), `sha384`, `sha512`"),
            Key::optional("secret_encoding", "`utf8` (default), `base64`, `hex`"),
            Key::optional("encoding", "of the signature: `hex` (default), `base64`, `base64url`"),
            Key::optional("unit", "of the time: `s` (default), `ms`, `rfc3339`, `http_date`"),
        ]),
        Key::group("for `login`", "[a request of the system's own](connectors.md#signing-in-with-a-password) gives the token").members(&[
            Key::mandatory("token_url", ""),
            Key::mandatory("parameters", ""),
            Key::optional("token_request", "`json` by default"),
            Key::optional("token_at", ""),
            Key::optional("token_header", ""),
        ]),
        Key::group("for `ssh`", "SFTP").members(&[
            Key::mandatory("username", ""),
            Key::optional("password", ""),
            Key::optional("key", "instead of `password`, a private key in OpenSSH's format"),
            Key::mandatory("host_key", "the server's key or its fingerprint; several are separated by spaces"),
        ]),
        Key::optional("headers", r#"with any scheme: headers of every call, e.g. the tenant. A value is text, a secret, or a list of both that is joined: `{Authorization: ["Token ", {ref: "env:A"}]}`"#),
        Key::optional("query", r#"secrets by name that are added to the query of every operation, or [to its body](connectors.md#secrets-in-the-body): `{sig: {ref: "env:SIGNATURE"}}`. They are neither stored nor shown"#),
        Key::optional("body", r#"secrets by name that are added to the query of every operation, or [to its body](connectors.md#secrets-in-the-body): `{sig: {ref: "env:SIGNATURE"}}`. They are neither stored nor shown"#),
        Key::optional("client_certificate", "mutual TLS").members(&[
            Key::mandatory("certificate", r#"in PEM, e.g. `{ref: "file:/run/secrets/erp.pem"}`"#),
            Key::mandatory("key", r#"in PEM, e.g. `{ref: "file:/run/secrets/erp.pem"}`"#),
        ]),
    ],
};

/// The keys in a secret of `auth`.
#[rustfmt::skip]
pub static SECRET: KeyTable = KeyTable {
    title: "Secrets",
    intro: r#"In a secret of `auth`: `{ref: "env:NAME"}`."#,
    keys: &[
        Key::mandatory("ref", "`env:NAME` or `file:/path`"),
        Key::optional("default", "only with `sandbox: true`"),
    ],
};

/// The keys in `auth`, for OAuth2.
#[rustfmt::skip]
pub static TOKEN_REQUEST: KeyTable = KeyTable {
    title: "Token requests",
    intro: "In `auth`, for OAuth2.",
    keys: &[
        Key::mandatory("token_url", r#"an address, a path after `base_url`, or `{ref: "env:NAME"}`; `authorize_url` takes the same forms"#),
        Key::optional("style", "`body` (the default) or `basic`: how the credentials are sent"),
        Key::optional("token_request", "`form` (the default) or `json`"),
        Key::optional("parameters", r#"further parameters, by name: text or a secret. They replace those that are sent anyway, e.g. `{grant_type: password, username: sync, password: {ref: "env:ERP_PASSWORD"}}`"#),
        Key::optional("assertion", "instead of `client_secret`, the client proves who it is with a key (`private_key_jwt`)").members(&[
            Key::mandatory("key", "the private key in PEM"),
            Key::mandatory("algorithm", "`RS256`, `PS256`, `ES256` or `EdDSA`"),
            Key::optional("key_id", "the vendor's name for the key"),
            Key::optional("audience", "the token URL by default; may be a reference"),
            Key::optional("claims", "further claims, or null to leave one out"),
        ]),
        Key::optional("token_header", "the header in which calls carry the token, without `Bearer`, e.g. `x-amz-access-token`"),
        Key::optional("token_at", "where the answer has the token, e.g. `data.token`; `access_token` by default"),
    ],
};

/// The keys in an operation and in its `probe`.
#[rustfmt::skip]
pub static REQUEST: KeyTable = KeyTable {
    title: "Requests",
    intro: "In an operation and in its `probe`. Each has `method` and `path`, or `publish`, or `sql`.",
    keys: &[
        Key::optional("method", "the HTTP request; the path may contain expressions: `/orders/{input.id}`"),
        Key::optional("path", "the HTTP request; the path may contain expressions: `/orders/{input.id}`"),
        Key::optional("query", "expressions by name. A `?` after a name leaves it out if it has no value; a list in `query` repeats its name"),
        Key::optional("headers", "expressions by name. A `?` after a name leaves it out if it has no value; a list in `query` repeats its name"),
        Key::optional("follow", "expression: an address that the system gave, such as that of the next page. If there is one, it replaces path and query"),
        Key::optional("format", "the [format](#format) of the body and of the answer. By default JSON; an answer to XML or SOAP has the same format").or_type("string").table(&FORMAT),
        Key::optional("answer", "the [format](#format) of the body and of the answer. By default JSON; an answer to XML or SOAP has the same format").or_type("string").table(&FORMAT),
        Key::optional("body", "what is sent, in the declared format or as a form; one of the two. A text is sent as it is. Without either, a `POST`, `PUT` or `PATCH` sends the whole `input`"),
        Key::optional("form", "what is sent, in the declared format or as a form; one of the two. A text is sent as it is. Without either, a `POST`, `PUT` or `PATCH` sends the whole `input`"),
        Key::optional("publish", "to a [broker](../systems/brokers.md#publishing); values may contain expressions, as in `order.{input.status}`").members(&[
            Key::optional("exchange", "RabbitMQ"),
            Key::optional("topic", "Kafka, SNS, Pub/Sub"),
            Key::optional("subject", "NATS"),
            Key::optional("queue", "SQS"),
            Key::optional("key", "not for NATS; for RabbitMQ the routing key, required"),
        ]),
        Key::optional("sql", "for a [database](../systems/databases.md#statements): a statement, or a list of them for one transaction"),
        Key::optional("parameters", "with `sql`: the value of each `:name`, as an expression"),
        Key::optional("check", "with `sql`: `false` if `lint` must not [parse the statements](../systems/databases.md#checking-statements)"),
    ],
};

/// The keys in `operations`, by name.
#[rustfmt::skip]
pub static OPERATION: KeyTable = KeyTable {
    title: "Operations",
    intro: "In `operations`, by name.",
    keys: &[
        Key::group("[request keys](#requests)", "what is called").table(&REQUEST),
        Key::optional("steps", "instead of a request: [calls of other operations](#steps-of-an-operation), in order").by_name().table(&STEP),
        Key::optional("input", "[types](roles.md#types); an operation that fills a role has the role's"),
        Key::optional("returns", "[types](roles.md#types); an operation that fills a role has the role's"),
        Key::optional("receives", "the type of the answer's body, [declared](roles.md#declaring-what-a-system-sends) for `lint`"),
        Key::optional("result", "what the process gets: of a 2xx answer that no outcome matches, or of the steps"),
        Key::optional("put", "instead of a request: [writes a file](../systems/files.md#writing-files) of this path, with `body` or `base64`"),
        Key::optional("base64", "with `put`: expression; a text in Base64, which is decoded and written as bytes"),
        Key::optional("in_place", "with `put`, `true`: no temporary name"),
        Key::optional("mail", "instead of a request: [sends a mail](#mails)").table(&MAIL),
        Key::optional("auth", "with the scheme `basic` or `bearer`, if a part of an HTTP API does not take the connector's credentials"),
        Key::optional("timeout", "if it differs from the connector's"),
        Key::optional("encoding", "with `publish`, to write [Avro or Protobuf](formats.md#encoding)").members(&[
            Key::optional("registry", "a connector, and the subject there"),
            Key::optional("subject", "a connector, and the subject there"),
            Key::optional("version", "a number, or `latest`, the default"),
            Key::optional("schema", "instead of them, a file below `schemas/`"),
            Key::optional("message", "a Protobuf message's full name; the first by default"),
        ]),
        Key::optional("idempotency", "how the system detects a repeat: `header` (it honours the `key` that is sent), `natural` (repeating changes nothing), `read` (it changes nothing at all), `harmless` (twice does no harm, as for a message in a chat), `none`. By default `natural` for `GET` and `HEAD`, `header` for `publish`, else `none`. With `steps` only `none`: one write needs no `unless`, and each step that calls the operation needs one"),
        Key::optional("calls_table", "with `sql`: the table in which the call is noted, so that it is [applied once](../systems/databases.md#applying-a-write-once)"),
        Key::optional("key_kept", "with `header`: how long the system remembers a key"),
        Key::optional("uncertain", "if a call may or may not have been applied: `probe` (ask first; the default where there is a probe), `resend` (default where repeating is harmless), `hold` (a person decides; default otherwise)"),
        Key::optional("ask_first", "`true`: ask the probe's question before the first call too"),
        Key::optional("batch", "[one request for many calls](#batches)").table(&BATCH),
        Key::optional("probe", "the question").members(&[
            Key::group("[request keys](#requests)", "").table(&REQUEST),
            Key::optional("batch", "").table(&BATCH),
            Key::optional("receives", "the type of the answer's body"),
            Key::mandatory("found", "conditions"),
            Key::mandatory("absent", "conditions"),
            Key::optional("pending", "condition: the system is still working on it. By default 202, or any 2xx if the operation takes 202 as `retry`"),
            Key::optional("result", ""),
            Key::optional("after", "2s by default"),
        ]),
        Key::optional("expect", "what must hold for the `result` of the call or its probe, to [confirm amounts](connectors.md#confirming-amounts); `[]` if it books none").in_list().members(&[
            Key::mandatory("that", "condition"),
            Key::mandatory("else", "expression: the sentence for people"),
        ]),
        Key::optional("outcomes", "[how answers are read](#outcomes); the first match counts").in_list().table(&OUTCOME),
    ],
};

/// The keys in `batch`.
#[rustfmt::skip]
pub static BATCH: KeyTable = KeyTable {
    title: "Batches",
    intro: "In `batch`. See [batches](connectors.md#batches).",
    keys: &[
        Key::mandatory("size", "2 to 1000"),
        Key::optional("wait", "1s by default"),
        Key::optional("by", "expression: what the inputs must share"),
        Key::mandatory("method", "the request, over `items` and `key`"),
        Key::mandatory("path", "the request, over `items` and `key`"),
        Key::optional("query", "the request, over `items` and `key`"),
        Key::optional("headers", "the request, over `items` and `key`"),
        Key::optional("body", "the request, over `items` and `key`"),
        Key::optional("form", "the request, over `items` and `key`"),
        Key::mandatory("parts", "expression: a list"),
        Key::optional("match", "condition"),
        Key::optional("answer", "of an item").members(ITEM_ANSWER),
        Key::optional("missing", "the answer to assume for a read whose part is missing").members(ITEM_ANSWER),
    ],
};

const FILLS: &[Key] = &[
    Key::mandatory("role", ""),
    Key::optional("declares", "words from the role's `declarations`"),
    Key::optional("without", "the shared operations that it does not offer"),
];

const ITEM_ANSWER: &[Key] = &[Key::optional("status", ""), Key::optional("body", "")];

/// The keys of a file that extends a connector.
#[rustfmt::skip]
pub static EXTENSION: KeyTable = KeyTable {
    title: "Extensions",
    intro: "Any further file below `connectors/` may add to a connector.",
    keys: &[
        Key::mandatory("extends", "the connector"),
        Key::optional("fills", "a role whose [shared operations](roles.md#shared-operations) it gets").members(FILLS),
        Key::optional("operations", "more of them").by_name().table(&OPERATION),
        Key::optional("checks", "more of them").by_name().table(&STEP),
        Key::optional("subscribes", "more of them").by_name().table(&SUBSCRIPTION),
        Key::optional("outcomes", "more of them").in_list().table(&OUTCOME),
        Key::optional("response_max", "if several files set it, the largest value applies"),
    ],
};

/// The keys in `steps` and `checks`, by name.
#[rustfmt::skip]
pub static STEP: KeyTable = KeyTable {
    title: "Steps of an operation",
    intro: "In `steps` and `checks`, by name. Expressions read `input`, `steps`, `now` and `item`; `expect` and `result` also the call's `result`. See [steps](roles.md#operations-of-several-steps).",
    keys: &[
        Key::optional("each", "a list; the step is taken for each `item`"),
        Key::optional("when", "condition: the step is needed"),
        Key::optional("unless", "condition: an earlier step shows that it is done"),
        Key::optional("call", "an operation of the connector, and its input"),
        Key::optional("with", "an operation of the connector, and its input"),
        Key::optional("receives", "the type of the call's result, [declared](roles.md#declaring-what-a-system-sends) for `lint`"),
        Key::optional("known", "expression: the answer of a reading `call` if it is known, else null; only the first attempt relies on it"),
        Key::optional("cache", "how long a node may reuse the answer of a reading `call` for the same input"),
        Key::optional("expect", "what must hold, or the operation fails").in_list().members(&[
            Key::mandatory("that", "condition"),
            Key::mandatory("else", "expression: the sentence for people"),
        ]),
        Key::optional("result", "the step's value; the call's result by default"),
        Key::optional("fix", "text: what to do if it fails"),
    ],
};

/// The keys in `verify` of a role.
#[rustfmt::skip]
pub static KIT: KeyTable = KeyTable {
    title: "Test kits",
    intro: "In `verify` of a role.",
    keys: &[
        Key::optional("sample", "the `input` of its steps, which `--set` changes; `run` (a unique text) and `today` are added"),
        Key::mandatory("steps", "[steps](#steps-of-an-operation) that call this role's operations, or `role.operation`").by_name().table(&STEP),
        Key::optional("may_fail", "the steps whose call the connector may refuse; such a step then counts as skipped"),
    ],
};

/// The keys in `outcomes`.
#[rustfmt::skip]
pub static OUTCOME: KeyTable = KeyTable {
    title: "Outcomes",
    intro: "In `outcomes`.",
    keys: &[
        Key::mandatory("when", "condition over the answer, e.g. `status == 200`"),
        Key::mandatory("is", "`ok`; `failed` (refused for good); `retry` (may have been applied); `unclear` (the same, and a dead letter after two minutes); `hold` (a dead letter at once); `busy` (was not applied, try again); `throttled` (the same, and slow down all calls); `reauthenticate`"),
        Key::optional("result", "with `ok`: what the process gets"),
        Key::optional("detail", "a sentence for people, as text or expression"),
        Key::optional("wait", "with `retry`, `unclear`, `busy`, `throttled`: seconds until the next call"),
    ],
};

/// The keys in `mail`.
#[rustfmt::skip]
pub static MAIL: KeyTable = KeyTable {
    title: "Mails",
    intro: "In `mail`. See [mails](../systems/files.md#sending-email).",
    keys: &[
        Key::mandatory("from", "expressions: the sender, and one address or a list. An address may have a name: `Anna Berger <anna@acme.example>`"),
        Key::mandatory("to", "expressions: the sender, and one address or a list. An address may have a name: `Anna Berger <anna@acme.example>`"),
        Key::optional("user", "expression: the mailbox that a token is for; `from` by default"),
        Key::optional("cc", "expressions: further addresses; null for none"),
        Key::optional("bcc", "expressions: further addresses; null for none"),
        Key::optional("reply_to", "expressions: further addresses; null for none"),
        Key::mandatory("subject", "expression"),
        Key::optional("text", "templates of the text, in which `{{ input.number }}` stands for data; one of them or both"),
        Key::optional("html", "templates of the text, in which `{{ input.number }}` stands for data; one of them or both"),
        Key::optional("attachments", "a list of files").in_list().members(&[
            Key::optional("name", "expression"),
            Key::optional("body", ""),
            Key::optional("format", ""),
            Key::optional("base64", "instead of `body`; the type is an expression, e.g. `'application/pdf'`"),
            Key::optional("type", "instead of `body`; the type is an expression, e.g. `'application/pdf'`"),
            Key::optional("file", "instead, a stored file, which has its own name and type unless they are given"),
        ]),
    ],
};

/// The keys in `reconcile`, by process.
#[rustfmt::skip]
pub static RECONCILE: KeyTable = KeyTable {
    title: "Reconcile",
    intro: "In `reconcile`, by process. See [reconciliation](../guides/reports.md#reconciliation).",
    keys: &[
        Key::optional("every", "its [schedule](#schedule); on demand only without one"),
        Key::optional("at", "its [schedule](#schedule); on demand only without one"),
        Key::optional("policy", "`propose` (default: people decide) or `apply` (correct whichever side does not own the field)"),
        Key::mandatory("read", "the operation that reads one document, and its input"),
        Key::mandatory("with", "the operation that reads one document, and its input"),
        Key::optional("when", "condition: the records for which the system should have a document"),
        Key::optional("absent", "condition: the result says that there is no such document"),
        Key::mandatory("fields", "what must agree, by name").by_name().members(&[
            Key::mandatory("ours", ""),
            Key::mandatory("theirs", ""),
            Key::optional("owner", "`us` by default, or `them`"),
        ]),
        Key::optional("repair", "corrects the system, so that people can [take ours](../guides/reports.md#resolving-differences)").members(&[
            Key::mandatory("call", ""),
            Key::mandatory("with", ""),
        ]),
        Key::optional("take", "sends the system's values to the record; needed for *Take theirs*").members(&[
            Key::mandatory("event", ""),
            Key::mandatory("map", ""),
        ]),
        Key::optional("list", "finds documents that match no record").members(&[
            Key::mandatory("call", ""),
            Key::mandatory("items", ""),
            Key::mandatory("key", ""),
            Key::optional("cursor", ""),
        ]),
    ],
};
