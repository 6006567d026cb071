use std::path::Path;

use crate::{Files, LoadOutcome, read};

const CRM: &str = r##"connector: crm
owner: {team: it, escalate: "#it"}
base_url: https://crm.example
auth: {scheme: none}
operations:
  read:
    method: GET
    path: "/customers/{input.id}"
    result:
      record: {id: body.id, name: body.name, tax_id: body.vat, billing: {postal_code: body.zip}, extra: {segment: body.segment}}
  list:
    method: GET
    path: /customers
    result: {records: "body.rows.map(row, {'id': row.id, 'tax_id': row.vat, 'archived': row.status != 'active'})", next: "null"}
  save:
    method: PATCH
    path: "/customers/{input.id}"
    body: "changed_fields(input, {'name': 'name', 'zip': 'zip', 'segment': 'segment'}, null)"
    idempotency: natural
    result: {id: body.id}
subscribes:
  customer:
    read: read
    list: list
    operation: save
    with: {name: customer.name, zip: "default(customer.billing.postal_code, null)", segment: "default(customer.extra.segment, null)"}
    id: result.id
"##;

const HOOK: &str = r##"source: crm
owner: {team: it, escalate: "#it"}
poll: {call: crm.list, every: 1m, items: result.records, id: item.id, message: customer}
messages:
  customer:
    send: [{event: record.seen, to: {process: customer, match: body.id}, map: {record: {id: body.id, phone: body.phone}}}]
"##;

/// Returns an integration with these packages as the user's own.
fn gather(company: &str, packages: &[&str]) -> Files {
    let mut files = Files::from([("company.yaml".to_owned(), company.to_owned())]);
    for name in packages {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config/packages").join(name);
        let mut open = vec![folder.clone()];
        while let Some(path) = open.pop() {
            if let Ok(entries) = std::fs::read_dir(&path) {
                open.extend(entries.map(|entry| entry.unwrap().path()));
            } else {
                let inner = path.strip_prefix(&folder).unwrap().to_str().unwrap();
                files.insert(format!("packages/{name}/{inner}"), std::fs::read_to_string(&path).unwrap());
            }
        }
    }
    files.retain(|path, _| !path.contains("/migrations/"));
    files.insert(
        "tables/countries.csv".to_owned(),
        files["packages/customer-sync/tables/countries.csv"].clone(),
    );
    files
}

fn load_with(from: &str, to: &str) -> LoadOutcome {
    let company = "uses: {customer-sync: {extra: {customer: {segment: text}}}}";
    let mut files = gather(company, &["sync", "customer-sync"]);
    assert!(CRM.contains(from) || HOOK.contains(from), "{from}");
    files.insert("connectors/crm.yaml".to_owned(), CRM.replacen(from, to, 1));
    files.insert("sources/crm.yaml".to_owned(), HOOK.replacen(from, to, 1));
    read(&files, "")
}

#[test]
fn an_operation_that_reads_changed_in_a_function_gets_it() {
    let loaded = load_with("", "");
    assert_eq!(loaded.problems.to_string(), "");
    assert!(loaded.integration.unwrap().connectors["crm"].subscribes["customer"].takes_changed);
}

#[test]
fn a_mistake_in_a_copy_is_named_and_refuses_nothing() {
    let body = "\"changed_fields(input, {'name': 'name', 'zip': 'zip', 'segment': 'segment'}, null)\"";
    for (from, to, expected) in [
        ("tax_id: body", "taxid: body", "crm.yaml:10:46  warning: operations.read: this is no copy"),
        (
            "tax_id: body",
            "taxid: body",
            "`record.taxid`: its type has no such member; did you mean `tax_id`?",
        ),
        ("postal_code: body", "postcode: body", "`record.billing.postcode`: its type has no such member"),
        ("{id: body.id, name", "{name", "`record.id`: it is required, and not given"),
        ("{segment: body", "{segmnet: body", "`record.extra.segmnet`: its type has no such member"),
        ("'tax_id'", "'taxid'", "`records[].taxid`: its type has no such member"),
        ("'id': row.id, ", "", "`records[].id`: it is required"),
        ("row.status != 'active'", "'yes'", "`records[].archived`: it must be true or false, and is text"),
        (
            "billing.postal_code",
            "billing.postcode",
            "`customer.billing.postcode`: its type has no such member",
        ),
        ("extra.segment", "extra.segmnet", "did you mean `segment`?"),
        ("'zip': 'zip'", "'zip': 'zpi'", "`changed_fields` writes `zpi`, but `with` has no such member"),
        ("customer.name, zip:", "customer.name, plz:", "`changed_fields` writes `zip`"),
        ("map: {record:", "map: {recod:", "`record.seen` has no member `recod`"),
        ("phone: body", "fone: body", "`record.fone`: its type has no such member"),
        (
            "    method: PATCH",
            "    input: customer_change\n    method: PATCH",
            "the input of `save` does not fit its type: `zip`",
        ),
        (
            body,
            "{name: input.name, zip: input.zip, segment: input.segment}",
            "`save` ignores `input.changed`",
        ),
        (body, "input\n    input: map", "`save` ignores `input.changed`"),
    ] {
        let loaded = load_with(from, to);
        let seen = loaded.problems.to_string();
        assert!(seen.contains(expected) && loaded.integration.is_some(), "{expected}\n---\n{seen}");
    }
}

#[test]
fn a_system_works_with_a_sync_that_was_ejected_before_it_took_extra_fields() {
    let company = "since: 2027-01-01\nsystems: {mollie: }\nuses: {customer-sync: }";
    let mut files = gather(company, &["sync", "customer-sync", "mollie"]);
    files.remove("packages/customer-sync/roles/customers.yaml");
    for (path, text) in files.iter_mut().filter(|(path, _)| path.starts_with("packages/customer-sync/")) {
        let is_kept = |line: &&str| {
            !line.contains("extra") && !line.contains("values?")
                || line.contains(", extra]")
                || line.contains("note:")
        };
        *text = text.lines().filter(is_kept).map(|line| line.replace(", extra]", "]") + "\n").collect();
        assert!(!text.contains("customer_extra"), "{path}");
    }
    let loaded = read(&files, "");
    assert_eq!(loaded.problems.to_string(), "");
    assert!(!loaded.integration.unwrap().connectors["mollie"].subscribes["customer"].is_sent("extra"));
}
