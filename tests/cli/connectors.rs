//! `connectors add`, `import` and `try`: from a known system or an API description to the first call.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;

use serde_json::json;

use super::fake::Fake;
use crate::support::program::{Copy, SMALL, syncline};

const DESCRIPTION: &str = "tests/cli/books.openapi.yaml";

#[test]
fn a_description_is_listed_searched_and_imported() {
    let list = syncline(["connectors", "import", DESCRIPTION]).run().assert_exit_code(0).out;
    assert!(list.contains("createInvoice") && list.contains("PUT /invoices/{invoice-id}"), "{list}");
    let found = syncline(["connectors", "import", DESCRIPTION, "--find", "lists", "--json"])
        .run()
        .assert_exit_code(0)
        .json();
    assert_eq!(found[0]["operation"], "listInvoices");
    assert_eq!(found.as_array().unwrap().len(), 1);
    let ran = syncline(["connectors", "import", DESCRIPTION, "--operations", "createInvoce"])
        .run()
        .assert_exit_code(2);
    assert!(ran.err.contains("did you mean `createInvoice`?"), "{}", ran.err);
}

#[test]
fn an_import_writes_types_that_lint_uses_and_cases_that_notice_an_edit() {
    let copy = Copy::of(SMALL);
    let words =
        ["--name", "books", "--operations", "createInvoice,listInvoices", "--config-dir", copy.path()];
    let import = || syncline(["connectors", "import", DESCRIPTION].into_iter().chain(words)).run();
    import().assert_exit_code(0);
    assert!(import().assert_exit_code(2).err.contains("exists already"));
    syncline(["lint", copy.path(), "--deny-warnings"]).run().assert_exit_code(0);
    let tested = syncline(["test", copy.path()]).run().assert_exit_code(0).out;
    assert!(
        tested.contains("create_invoice with the") && tested.contains("list_invoices with the"),
        "{tested}"
    );

    let file = copy.file("connectors/books.yaml");
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace("customer: body.customer", "customer: body.custmer")).unwrap();
    let said = syncline(["lint", copy.path()]).run().out;
    assert!(said.contains("did you mean `customer`?"), "{said}");
    syncline(["test", copy.path()]).run().assert_exit_code(1);
}

#[test]
fn an_imported_connector_makes_its_first_call_without_a_line_of_code() {
    let books = Fake::start(&[
        ("POST /api/invoices", 201, json!({"id": "inv-7", "customer": "C-1", "total": "10.50"})),
        ("GET /api/invoices", 422, json!({"error": {"message": "no such status"}})),
        ("POST /token", 200, json!({"access_token": "t0k3n", "expires_in": 60})),
    ]);
    let words = ["--name", "books", "--operations", "createInvoice,listInvoices"];
    let file = syncline(["connectors", "import", DESCRIPTION].into_iter().chain(words))
        .run()
        .assert_exit_code(0)
        .out;
    let file = file
        .replace("https://eu.books.example", &books.url())
        .replace("https://login.books.example", &books.url());
    let copy = Copy::of(SMALL);
    std::fs::write(copy.file("connectors/books.yaml"), file).unwrap();
    syncline(["lint", copy.path(), "--deny-warnings"]).run().assert_exit_code(0);

    let call = |operation: &str, input: &str, more: &[&str]| {
        let words = ["connectors", "try", "books", operation, input, "--config-dir", copy.path()];
        let line = syncline(words.iter().chain(more));
        line.env("BOOKS_CLIENT_ID", "me").env("BOOKS_CLIENT_SECRET", "s3cret").run()
    };
    let invoice = r#"{"customer": "C-1", "total": "10.50"}"#;
    let shown = call("create_invoice", invoice, &["--dry-run"]).assert_exit_code(0);
    assert!(shown.out.contains("/api/invoices\n") && books.requests().is_empty(), "{}", shown.out);

    let made = call("create_invoice", invoice, &[]).assert_exit_code(0).out;
    for said in ["authorization: (secret)", "answered 201", "\nok", "\"id\": \"inv-7\""] {
        assert!(made.contains(said), "{said:?} is not in\n{made}");
    }
    assert!(!made.contains("t0k3n") && !made.contains("s3cret"), "{made}");
    let asked = books.requests();
    assert_eq!(asked[1].body, r#"{"customer":"C-1","total":"10.50"}"#);
    assert!(asked[1].headers.contains_key("idempotency-key"));

    let refused =
        call("list_invoices", r#"{"status": ["open", "paid"]}"#, &["--json"]).assert_exit_code(1).json();
    assert_eq!(books.requests().last().unwrap().line, "GET /api/invoices?status=open&status=paid&page=1");
    assert_eq!(refused["answer"]["meaning"], "failed");
    assert!(refused["answer"]["detail"].as_str().unwrap().contains("no such status"), "{refused}");

    let ran = call("create_invoice", "{}", &[]).assert_exit_code(2);
    assert!(ran.err.contains("there is no `input.customer`"), "{}", ran.err);
    let ran = call("make", "{}", &[]).assert_exit_code(2);
    assert!(ran.err.contains("it has create_invoice, list_invoices"), "{}", ran.err);
}

#[test]
fn a_known_system_is_added_with_customers_and_gets_its_first_call() {
    let home = tempfile::tempdir().unwrap();
    let config = home.path().join("config");
    let config = config.to_str().unwrap();
    let list = syncline(["connectors", "add"]).run().assert_exit_code(0).out;
    assert!(list.contains("stripe") && list.contains("Xero: contacts, invoices"), "{list}");
    let add = |names: &[&str]| {
        let words = ["connectors", "add", "--json", "--config-dir", config];
        syncline(words.iter().chain(names)).run()
    };
    let ran = add(&["stripe", "xeno"]).assert_exit_code(2);
    assert!(ran.err.contains("did you mean `xero`?") && !home.path().join("config").exists(), "{}", ran.err);
    let added = add(&["stripe"]).assert_exit_code(0).json();
    assert_eq!(added["settings"], json!(["STRIPE_KEY"]));
    assert_eq!(added["written"].as_array().unwrap().len(), 4, "with customers: {added}");
    let added = add(&["business_central"]).assert_exit_code(0).json();
    assert_eq!(added["written"].as_array().unwrap().len(), 1, "customers are there already: {added}");
    let again = add(&["mollie", "stripe"]).assert_exit_code(2);
    assert!(again.err.contains("exists already; nothing was written"), "{}", again.err);
    assert!(!home.path().join("config/connectors/mollie.yaml").exists());
    syncline(["lint", config, "--deny-warnings"]).run().assert_exit_code(0);
    syncline(["test", config]).run().assert_exit_code(0);

    let stripe = Fake::start(&[(
        "GET /v1/customers",
        200,
        json!({"data": [{"id": "cus_1", "name": "ACME", "email": null}], "has_more": false}),
    )]);
    let call = syncline(["connectors", "try", "stripe", "list_customers", "--config-dir", config]);
    let made =
        call.env("STRIPE_URL", &stripe.url()).env("STRIPE_KEY", "sk_test_1").run().assert_exit_code(0).out;
    assert!(made.contains("\"id\": \"cus_1\""), "{made}");
    assert_eq!(stripe.only().headers["authorization"], "Bearer sk_test_1");
}

#[test]
fn a_call_that_needs_a_person_is_tried_with_a_sign_in_or_a_token() {
    let books = Fake::start(&[
        ("POST /oauth2/token", 200, json!({"access_token": "fresh"})),
        ("PUT /v3/invoices/7", 200, json!({"id": "7", "amount": 1})),
    ]);
    let call = |option: &str| {
        let words =
            r#"connectors try books save_invoice {"number":7,"amount":1} --config-dir config/examples/books"#;
        syncline(words.split(' ').chain([option])).env("BOOKS_URL", &books.url())
    };
    let foreign = call("--sign-in").run_with("http://x/?code=c&state=other\n").assert_exit_code(2);
    assert!(foreign.err.contains("not the answer to this sign-in"), "{}", foreign.err);
    call("--access-token=env:T").env("T", "given").run().assert_exit_code(0);
    assert_eq!(books.only().headers["authorization"], "Bearer given");

    let mut command = call("--sign-in").command();
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut said = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let address = said.find(|line| line.starts_with("http")).unwrap();
    writeln!(child.stdin.take().unwrap(), "{address}&code=c").unwrap();
    assert!(child.wait().unwrap().success());
    assert_eq!(books.requests()[2].headers["authorization"], "Bearer fresh");
}

#[test]
fn a_trial_shows_the_wait_and_no_secret_and_a_dry_run_needs_none() {
    let (shop, home) = (Fake::start(&[("POST /a", 429, json!({"after": 7}))]), tempfile::tempdir().unwrap());
    let file = "connector: shop\nowner: {team: t, escalate: t}\nbase_url: {ref: 'env:URL'}\nauth: {scheme: none, body: {k: {ref: 'env:SHOP_KEY'}}}\n\
                operations: {a: {method: POST, path: /a, outcomes: [{when: status == 429, is: throttled, wait: body.after}]}}";
    let config = home.path().join("config");
    syncline(["init", config.to_str().unwrap()]).run().assert_exit_code(0);
    std::fs::write(config.join("connectors/shop.yaml"), file).unwrap();
    let words = ["connectors", "try", "shop", "a", "--config-dir", config.to_str().unwrap()];
    syncline(words.into_iter().chain(["--dry-run"])).env("URL", &shop.url()).run().assert_exit_code(0);
    let shown =
        syncline(words).env("URL", &shop.url()).env("SHOP_KEY", "s3cret").run().assert_exit_code(1).out;
    assert!(shown.contains("wait: 7 s") && !shown.contains("s3cret"), "{shown}");
    assert_eq!(shop.only().body, r#"{"k":"s3cret"}"#);
}

#[test]
fn the_option_for_wsdl_accepts_nothing_else() {
    syncline(["connectors", "import", "--wsdl", "tests/cli/accounting.wsdl"]).run().assert_exit_code(0);
    assert!(
        syncline(["connectors", "import", "--wsdl", DESCRIPTION])
            .run()
            .assert_exit_code(2)
            .err
            .contains("no WSDL")
    );
}
