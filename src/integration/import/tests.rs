use syncline_connector::contract::{ConnectorAuth, Idempotency, UncertaintyPolicy};
use syncline_expr::Scope;
use syncline_model::value::Value;

use super::*;

const BOOKS: &str = include_str!("../../../tests/cli/books.openapi.yaml");

fn names() -> ConnectorNames {
    ConnectorNames { name: "books".to_owned(), team: "finance".to_owned() }
}

fn import(text: &str, operations: &[&str]) -> String {
    let description = ApiDescription::read("api.yaml", text, &|_| None).unwrap();
    let operations: Vec<_> = operations.iter().map(|name| (*name).to_owned()).collect();
    description.to_connector(&names(), &operations).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn operations_are_listed_with_names_for_the_connector() {
    let description = ApiDescription::read("api.yaml", BOOKS, &|_| None).unwrap();
    let all = description.operations();
    let shown: Vec<_> = all.iter().map(|one| format!("{} {} {}", one.name, one.method, one.path)).collect();
    assert_eq!(
        shown,
        [
            "list_invoices GET /invoices",
            "create_invoice POST /invoices",
            "put_invoices_invoice_id PUT /invoices/{invoice-id}"
        ]
    );
    assert_eq!(all[1].summary, "Creates an invoice");
}

#[test]
fn a_connector_has_what_the_description_knows() {
    let text = import(BOOKS, &["createInvoice", "listInvoices", "PUT /invoices/{invoice-id}"]);
    let contract = contract::read("books.yaml", &text).unwrap();
    assert!(text.contains("base_url: \"https://eu.books.example/api\"\n"), "{text}");
    let ConnectorAuth::ClientCredentials { scope, .. } = &contract.auth else { panic!("{text}") };
    assert_eq!(scope.as_deref(), Some("invoices"));
    let create = &contract.operations["create_invoice"];
    assert_eq!((create.idempotency, create.uncertain), (Idempotency::Header, UncertaintyPolicy::Resend));
    let takes = create.list_inputs().unwrap();
    let takes: Vec<_> = takes.iter().map(|(name, is_required)| (name.as_str(), *is_required)).collect();
    assert_eq!(takes, [("customer", true), ("lines", false), ("total", true)], "an id is not sent");
    assert_eq!(create.list_outputs().unwrap().into_iter().collect::<Vec<_>>(), ["customer", "id", "total"]);
    assert!(text.contains("{when: \"status == 422\", is: failed, detail: \"body.error.message\"}"), "{text}");
    assert!(
        text.contains("try books create_invoice '{\"customer\": \"C-1\", \"total\": \"10.50\"}'"),
        "{text}"
    );
    let put = &contract.operations["put_invoices_invoice_id"];
    assert_eq!(put.idempotency, Idempotency::Natural);
    assert!(
        text.contains("path: \"/invoices/{input['invoice-id']}\"") && text.contains("format: form"),
        "{text}"
    );
}

#[test]
fn the_older_swagger_is_read_too() {
    let text = import(
        r##"{"swagger": "2.0", "info": {"title": "", "version": 1}, "host": "shop.example", "basePath": "/v1",
        "securityDefinitions": {"token": {"type": "apiKey", "in": "header", "name": "X-Token"}},
        "definitions": {"Order": {"required": ["sku"], "properties": {"sku": {"type": "string"}}}},
        "paths": {"/orders?kind=new#x": {"post": {"parameters": [{"in": "body", "name": "body", "schema": {"$ref": "#/definitions/Order"}}],
        "responses": {"200": {"schema": {"$ref": "#/definitions/Order"}}}}}}}"##,
        &["post_orders_kind_new_x"],
    );
    assert!(
        text.contains("base_url: \"https://shop.example/v1\"") && text.contains("header: X-Token"),
        "{text}"
    );
    assert!(text.contains("path: /orders\n    query:\n      kind: \"'new'\"\n"), "{text}");
    assert!(text.contains("sku: input.sku") && text.contains("add `probe`"), "{text}");
}

#[test]
fn what_is_wrong_is_told() {
    let error = |text: &str, operation: &str| {
        let description = match ApiDescription::read("api.yaml", text, &|_| None) {
            Ok(description) => description,
            Err(error) => return error.to_string(),
        };
        description.to_connector(&names(), &[operation.to_owned()]).unwrap_err().to_string()
    };
    assert_eq!(
        error(BOOKS, "createInvoce"),
        "there is no operation `createInvoce`: did you mean `createInvoice`?"
    );
    assert_eq!(error("a: 1", "x"), "this is no OpenAPI or Swagger description: it has no `paths`");
    assert!(error("paths: {", "x").starts_with("api.yaml:"), "{}", error("paths: {", "x"));
}

#[test]
fn references_in_a_circle_come_to_an_end() {
    let text = "paths: {/a: {post: {requestBody: {content: {application/json: {schema: {$ref: '#/x'}}}}}}}\nx: {$ref: '#/x'}\ny: {allOf: [{$ref: '#/y'}]}\n";
    assert!(import(text, &["post_a"]).contains("body: input.body"));
    let text = text.replace("{schema: {$ref: '#/x'}}", "{schema: {$ref: '#/y'}}");
    assert!(import(&text, &["post_a"]).contains("body: input.body"));
}

#[test]
fn the_example_is_an_input_that_the_operation_accepts() {
    let text = import(BOOKS, &["createInvoice"]);
    let example = text.lines().find_map(|line| line.split_once(" try books create_invoice ")).unwrap().1;
    let input = Value::from_json(example.trim_matches('\'').as_bytes(), 1000).unwrap();
    assert_eq!(input.path("total").and_then(Value::as_text), Some("10.50"));
}

#[test]
fn an_api_that_wants_several_keys_gets_all_of_them() {
    let text = import(
        r#"{"openapi": "3.0.0", "security": [{"id": [], "secret": []}], "paths": {"/a": {"get": {}}},
        "components": {"securitySchemes": {"id": {"type": "apiKey", "in": "header", "name": "X-Client-Id"},
        "other": {"type": "http", "scheme": "basic"}, "secret": {"type": "apiKey", "in": "header", "name": "X-Secret"}}}}"#,
        &["get_a"],
    );
    let keys = "  headers:\n    X-Client-Id: {ref: \"env:BOOKS_X_CLIENT_ID\"}\n    X-Secret: {ref: \"env:BOOKS_X_SECRET\"}\n";
    assert!(text.contains(keys), "{text}");
}

const ACCOUNTING: &str = include_str!("../../../tests/cli/accounting.wsdl");

#[test]
fn a_soap_service_gets_a_connector_that_sends_its_elements_in_order() {
    let text = import(ACCOUNTING, &["createInvoice"]);
    let create = &contract::read("books.yaml", &text).unwrap().operations["create_invoice"];
    let takes: Vec<_> = create.list_inputs().unwrap().into_iter().collect();
    let wanted = [("issued", false), ("line", true), ("reference", true)];
    assert_eq!(takes, wanted.map(|(name, is_required)| (name.to_owned(), is_required)));
    for part in [
        "base_url: \"https://books.example\"\n",
        "headers: {SOAPAction: \"'\\\"urn:accounting/createInvoice\\\"'\"}\n",
        "format: {kind: soap, lists: [warning], order: {line: [sku, quantity, price, parts], parts: [sku, quantity, price, parts]}}",
        "      createInvoice:\n        \"@xmlns\": \"'urn:accounting'\"\n        reference: input.reference\n        issued?: input.issued\n",
        "result: {number: body.createInvoiceResponse.number, warning?: body.createInvoiceResponse.warning}",
    ] {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

#[test]
fn what_a_soap_service_describes_elsewhere_is_loaded_or_missed_by_name() {
    let (begin, end) = ("<x:schema ", "</x:schema>");
    let (before, rest) = ACCOUNTING.split_once(begin).unwrap();
    let (schema, after) = rest.split_once(end).unwrap();
    let import = r#"<x:schema><x:import namespace="urn:accounting" schemaLocation="types.xsd"/></x:schema>"#;
    let text = [before, import, after].concat();
    let schema = [r#"<x:schema xmlns:x="http://www.w3.org/2001/XMLSchema" "#, schema, end].concat();
    let load = |place: &str| (place == "types.xsd").then(|| schema.clone());
    let whole = ApiDescription::read("books.wsdl", &text, &load).unwrap();
    let wanted = ["createInvoice".to_owned()];
    assert!(whole.to_connector(&names(), &wanted).unwrap().contains("order: {line: [sku,"));
    let error = ApiDescription::read("books.wsdl", &text, &|_| None).unwrap_err().to_string();
    assert_eq!(
        error,
        "books.wsdl: `createInvoice` is described in another file: save `types.xsd` beside this one"
    );
    let error = ApiDescription::read("books.wsdl", "<a>\n<b></a>", &|_| None).unwrap_err().to_string();
    assert_eq!(error, "books.wsdl: line 2: this is not well-formed XML");
}

const STYLES: &str = "
servers: [{url: 'http://a.example'}, {url: 'https://a.example'}]
components: {securitySchemes: {o: {type: oauth2, flows: {authorizationCode: {authorizationUrl: /a, tokenUrl: /t}}}}}
paths:
  /a:
    get:
      security: [{o: [read]}]
      parameters: [{name: ids, in: query, explode: false, schema: {items: {}}}, {name: old, in: query, items: {}, collectionFormat: pipes}]
    post:
      security: [{o: [write]}]
      requestBody:
        content:
          application/x-www-form-urlencoded: {schema: {properties: {ids: {items: {}}, password: {}}}, encoding: {ids: {style: deepObject}}}
    put:
      servers: [{url: 'https://files.example/'}]
      requestBody: {content: {multipart/form-data: {schema: {properties: {file: {}}}}}}
";

#[test]
fn scopes_and_styles_of_all_operations_are_followed() {
    let text = import(STYLES, &["get_a", "post_a"]);
    for part in ["scope: \"read write\"", "`offline_access`", "https://a.example", "`auth.body`"] {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
    let contract = contract::read("books.yaml", &text).unwrap();
    let build = |name: &str, input: &str| {
        let input = Value::from_json(input.as_bytes(), 100).unwrap();
        contract.operations[name].request.build(&Scope::new().with("input", &input), &[]).unwrap()
    };
    assert_eq!(build("get_a", r#"{"ids": ["a", 2], "old": [1, 2]}"#).target, "/a?ids=a%2C2&old=1%7C2");
    assert_eq!(build("get_a", "{}").target, "/a");
    assert_eq!(build("post_a", r#"{"ids": ["a", 2]}"#).body, "ids%5B%5D=a&ids%5B%5D=2");
}

#[test]
fn an_operation_is_called_at_its_own_server() {
    let text = import(STYLES, &["put_a"]);
    assert!(text.contains("\"https://files.example\"") && text.contains("format: multipart"), "{text}");
    let description = ApiDescription::read("api.yaml", STYLES, &|_| None).unwrap();
    let both = ["get_a", "put_a"].map(str::to_owned);
    assert!(matches!(description.to_connector(&names(), &both), Err(ImportError::SeveralServers(_))));
    let description = description.with_address(Some("https://proxy.example".to_owned()));
    assert!(description.to_connector(&names(), &both).unwrap().contains("https://proxy.example"));
}

const MEDIA: &str = "
components: {schemas: {Order: {xml: {name: order}, required: [id], properties: {id: {}}}}}
paths:
  /a:
    get:
      responses: {'200': {content: {application/pdf: {schema: {type: string, format: binary}}}}}
    post:
      requestBody: {content: {application/xml: {schema: {$ref: '#/components/schemas/Order'}}}}
      responses: {'200': {content: {application/xml: {}, application/json: {}}}}
    patch:
      requestBody: {content: {application/merge-patch+json: {schema: {$ref: '#/components/schemas/Order'}}}}
";

#[test]
fn bodies_and_answers_have_the_types_that_the_description_names() {
    let contract = contract::read("books.yaml", &import(MEDIA, &["get_a", "post_a", "patch_a"])).unwrap();
    let input = Value::map([("id", Value::from("7"))]);
    let build = |name: &str| {
        let template = &contract.operations[name].request;
        (template.build(&Scope::new().with("input", &input), &[]).unwrap(), template.answer.kind.key())
    };
    let (download, answer) = build("get_a");
    assert_eq!(download.headers["accept"], "application/pdf");
    assert_eq!(answer, "blob");
    let (xml, answer) = build("post_a");
    assert!(xml.body.ends_with(b"<order><id>7</id></order>"), "{xml:?}");
    assert_eq!(xml.headers["accept"], "application/json");
    assert_eq!(answer, "json");
    assert_eq!(build("patch_a").0.headers["content-type"], "application/merge-patch+json");
}

#[test]
fn the_fields_of_a_form_in_swagger_are_sent() {
    let text =
        import("paths: {/a: {post: {parameters: [{in: formData, name: to, required: true}]}}}", &["post_a"]);
    let input = Value::map([("to", Value::from("ann"))]);
    let contract = contract::read("books.yaml", &text).unwrap();
    let request = contract.operations["post_a"].request.build(&Scope::new().with("input", &input), &[]);
    assert_eq!(request.unwrap().body, "to=ann");
}

#[test]
fn keys_are_sent_in_the_query_or_beside_another_scheme() {
    let write = |wanted: &str| {
        let known = "{q: {type: apiKey, in: query, name: key}, h: {type: apiKey, in: header, name: X-Key}, b: {type: http, scheme: basic}}";
        let text = format!(
            "paths: {{/a: {{get: {{security: [{wanted}]}}}}}}\ncomponents: {{securitySchemes: {known}}}"
        );
        import(&text, &["get_a"])
    };
    assert!(write("{q: []}").contains("  query:\n    key: {ref: \"env:BOOKS_KEY\"}\n"));
    let both = write("{h: [], b: []}");
    assert!(both.contains("scheme: basic") && both.contains("  headers:\n    X-Key: "), "{both}");
}

#[test]
fn a_payment_is_confirmed_and_its_key_is_not_trusted_for_long() {
    let text = import(
        r##"
openapi: 3.0.0
info: {title: Pay, version: 1}
components:
  securitySchemes: {basic: {type: http, scheme: basic}, bearer: {type: http, scheme: bearer}}
  schemas:
    Payment:
      required: [amount, currency]
      properties: {amount: {type: integer, minimum: 50}, currency: {type: string, minLength: 3, maxLength: 3}}
paths:
  /payments:
    post:
      operationId: pay
      parameters: [{name: Idempotency-Key, in: header, schema: {type: string, maxLength: 40}}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Payment"}, example: {other: 1}}}}
      responses: {"200": {content: {application/json: {schema: {$ref: "#/components/schemas/Payment"}}}}}
    put:
      operationId: put
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Payment"}, example: {Payments: [{amount: 70}]}}}}
"##,
        &["pay", "put"],
    );
    for part in [
        "scheme: bearer",
        "Idempotency-Key: sha256(key).substring(0, 40)",
        "key_kept: 5m",
        r#"{when: "status == 409", is: unclear}"#,
        r#"that: "dec(body.amount) == dec(input.amount)""#,
        "string(body.currency).upper() == string(input.currency).upper()",
        r#"try books pay '{"amount": 50, "currency": "EUR"}'"#,
        r#"try books put '{"amount": 70}'"#,
    ] {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

#[test]
fn a_schema_that_is_named_by_its_url_is_looked_for_beside_the_wsdl() {
    let list = ApiDescription::list_local_paths;
    assert_eq!(
        list("https://erp.example/xsd/lists/types.xsd"),
        ["xsd/lists/types.xsd", "lists/types.xsd", "types.xsd"]
    );
    assert_eq!(list("https://erp.example/..//types.xsd"), ["types.xsd"]);
    assert_eq!(list("../types.xsd"), ["../types.xsd"]);
}

#[test]
fn an_error_with_status_200_is_no_success_whatever_the_description_leaves_open() {
    use syncline_connector::classify::{AnsweredEffect, AttemptResult, classify};
    use syncline_connector::http::wire::WireResponse;

    for (schema, real) in [
        ("{required: [id], properties: {id: {}}}", r#"{"id": 1}"#),
        ("{properties: {id: {}, name: {}, errors: {}}}", r#"{"id": 1, "errors": []}"#),
        ("{properties: {rows: {}}}", r#"{"rows": []}"#),
        ("{type: array, items: {}}", "[]"),
        ("{}", ""),
        ("{}", r#"{"done": true}"#),
    ] {
        let answer = format!("{{'200': {{content: {{application/json: {{schema: {schema}}}}}}}}}");
        let text = import(&format!("paths: {{/a: {{get: {{responses: {answer}}}}}}}"), &["get_a"]);
        let operation = &contract::read("books.yaml", &text).unwrap().operations["get_a"];
        for (body, is_success) in [(real, true), (r#"{"error": {"message": "later"}}"#, false)] {
            let answer = WireResponse {
                status: 200,
                headers: [].into_iter().collect(),
                body: body.into(),
                cut: false,
            };
            let about = AnsweredEffect {
                input: &Value::Null,
                key: "k",
                attempts: 1,
                now: syncline_model::time::Timestamp(0),
            };
            let result = classify(operation, &answer, &about);
            assert_eq!(matches!(result, AttemptResult::Ok { .. }), is_success, "{body}: {result:?}\n{text}");
        }
    }
}

#[test]
fn the_base_path_is_kept_whatever_the_description_knows_of_the_host() {
    for (described, given, expected) in [
        ("basePath: /api/v1", None, "https://api.example.com/api/v1"),
        ("basePath: /api/v1", Some("https://git.example/"), "https://git.example/api/v1"),
        ("basePath: /api/v1", Some("https://git.example/api/v1"), "https://git.example/api/v1"),
        (
            "basePath: '{{AppSubUrl}}/api/v1'",
            Some("https://git.example/git"),
            "https://git.example/git/api/v1",
        ),
        ("servers: [{url: /v2/}]", Some("https://a.example"), "https://a.example/v2"),
        ("servers: [{url: ./v2}]", None, "https://api.example.com/v2"),
        ("servers: [{url: /}]", Some("https://a.example"), "https://a.example"),
        ("servers: [{url: //a.example/v2}]", None, "https://a.example/v2"),
        ("servers: [{url: 'a.example:8055'}]", Some("https://b.example"), "https://b.example"),
        (
            "servers: [{url: 'https://{tenant}.a.example/v2'}]",
            Some("https://b.example"),
            "https://b.example/v2",
        ),
        (
            "servers: [{url: 'https://a.example/v2'}]",
            Some("https://b.example/proxy"),
            "https://b.example/proxy",
        ),
    ] {
        let description =
            ApiDescription::read("api.yaml", &format!("{described}\npaths: {{/a: {{get: {{}}}}}}"), &|_| {
                None
            });
        let description = description.unwrap().with_address(given.map(str::to_owned));
        let text = description.to_connector(&names(), &["get_a".to_owned()]).unwrap();
        assert!(text.contains(&format!("base_url: \"{expected}\"")), "{described}\n{text}");
    }
}

/// Makes a call of the only operation with one answer. Returns the request's parts and the result.
fn call(text: &str, input: &str, answer: &'static str) -> (Value, Value) {
    use syncline_connector::http::wire::WireResponse;
    use syncline_connector::rehearse::{CallRehearsal, RehearsedEnd};

    let connector = &contract::read("books.yaml", text).unwrap();
    let (operation, input) =
        (connector.operations.values().next().unwrap(), Value::from_json(input.as_bytes(), 1000).unwrap());
    let answers = vec![WireResponse {
        status: 200,
        headers: [].into_iter().collect(),
        body: answer.into(),
        cut: false,
    }];
    let now = syncline_model::time::Timestamp(0);
    match (CallRehearsal { connector, operation, input, answers, must_probe: false, now }).run() {
        (made, RehearsedEnd::Done(result)) => (made[0].parts.clone(), result),
        (_, end) => panic!("{end:?}\n{text}"),
    }
}

#[test]
fn the_next_cursor_of_a_list_leads_to_its_next_page_and_ends() {
    let rows = "data: {items: {properties: {id: {}}}}";
    for (parameter, members, first, second, last) in [
        ("page", "", r#"{"data": [{"id": 1}, {"id": 2}]}"#, r#"{"page":"2"}"#, r#"{"data": []}"#),
        ("offset", "", r#"{"data": [{"id": 1}, {"id": 2}]}"#, r#"{"offset":"2"}"#, r#"{"data": []}"#),
        ("starting_after", "", r#"{"data": [{"id": "c"}]}"#, r#"{"starting_after":"c"}"#, r#"{"data": []}"#),
        (
            "pageToken",
            "nextPageToken: {}",
            r#"{"data": [], "nextPageToken": "t"}"#,
            r#"{"pageToken":"t"}"#,
            r#"{"data": []}"#,
        ),
        (
            "after",
            "paging: {properties: {prev: {properties: {after: {}}}, next: {properties: {after: {}}}}}",
            r#"{"data": [], "paging": {"next": {"after": "t"}}}"#,
            r#"{"after":"t"}"#,
            r#"{"data": [], "paging": {}}"#,
        ),
        (
            "$skip",
            "'@odata.nextLink': {}",
            r#"{"data": [], "@odata.nextLink": "/a?x=1"}"#,
            r#""/a?x=1""#,
            r#"{"data": []}"#,
        ),
    ] {
        let answer = format!("{{'200': {{schema: {{properties: {{{rows}, {members}}}}}}}}}");
        let described = format!(
            "paths: {{/a: {{get: {{parameters: [{{name: {parameter}, in: query}}], responses: {answer}}}}}}}"
        );
        let text = import(&described, &["get_a"]);
        let next = call(&text, "{}", first).1.get("next").unwrap().to_json();
        let (request, result) = call(&text, &format!(r#"{{"cursor": {next}, "page": 7}}"#), last);
        assert_eq!(
            request.get("follow").or_else(|| request.get("query")).unwrap().to_json(),
            second,
            "{text}"
        );
        assert_eq!(result.get("next"), Some(&Value::Null), "{text}");
    }
}

#[test]
fn a_list_is_found_beside_warnings_and_in_a_hal_document() {
    let list = "{items: {properties: {id: {}}}}";
    for (members, answer) in [
        (format!("Warnings: {list}, People: {list}"), r#"{"People": [{"id": 1}]}"#),
        (
            format!("count: {{}}, _embedded: {{properties: {{people: {list}}}}}"),
            r#"{"_embedded": {"people": [{"id": 1}]}}"#,
        ),
    ] {
        let described = format!(
            "paths: {{/a: {{get: {{responses: {{'200': {{schema: {{properties: {{{members}}}}}}}}}}}}}}}"
        );
        let text = import(&described, &["get_a"]);
        assert_eq!(call(&text, "{}", answer).1.to_json(), r#"{"rows":[{"id":1}]}"#, "{text}");
    }
}

#[test]
fn a_patch_can_empty_a_field() {
    let text = import(
        "paths: {'/a/{id}': {patch: {parameters: [{name: id, in: path}, {in: body, name: body, schema: {properties: {a: {}, b: {}}}}]}}}",
        &["patch_a_id"],
    );
    assert_eq!(call(&text, r#"{"id": 7, "a": null}"#, "").0.get("body").unwrap().to_json(), r#"{"a":null}"#);
}

#[test]
fn an_operation_that_takes_one_or_many_sends_one_and_reads_one() {
    let text = import(
        "x: {properties: {id: {}, name: {}}}\npaths: {/a: {post: {responses: {'200': {schema: {properties: {data: {items: {$ref: '#/x'}}}}}}, \
         parameters: [{name: filter, in: query, content: {application/json: {}}}, \
         {in: body, name: body, schema: {oneOf: [{items: {$ref: '#/x'}}, {$ref: '#/x'}]}}]}}}",
        &["post_a"],
    );
    let (request, result) = call(&text, r#"{"name": "A", "filter": {"a": 1}}"#, r#"{"data": {"id": 7}}"#);
    assert_eq!(request.get("body").unwrap().to_json(), r#"{"name":"A"}"#);
    assert_eq!(request.path("query.filter"), Some(&Value::from(r#"{"a":1}"#)));
    assert_eq!(result.to_json(), r#"{"id":7}"#);
}
