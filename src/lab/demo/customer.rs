//! Customers: CRM, ERP and shop report them in any order, and each receives the changes of the others.

use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::{Value as Json, json};
use syncline_actors::value::Value;
use syncline_base::clock::{Clock as _, SystemClock};

use super::agree::{EntitySample, SystemsAudit};
use super::stage::DemoStage;
use super::{Expectation, StallError};

pub(super) const KIND: &str = "customer";

/// A customer.
#[derive(Debug, Clone)]
struct Customer {
    key: String,
    number: u64,
    /// Our company that it buys from: `de` or `us`.
    company: &'static str,
}

impl Customer {
    fn screen(&self) -> String {
        format!("screen/accounts/{}", self.key)
    }

    /// Returns the complete input for the CRM's screen. `what` marks the version.
    fn account(&self, what: &str) -> Json {
        let address = |street: &str| {
            json!({"street": format!("{street} {what}"), "city": "Hamburg",
                "postalCode": format!("{:05}", 10_000 + self.number % 80_000), "countryCode": "DE"})
        };
        json!({
            "Name": format!("Customer {} {what}", self.number),
            "Email__c": self.mail(what),
            "Phone": format!("+49 40 {} {}", self.number, what.len()),
            "LegalEntity__c": self.company,
            "BillingAddress": address("Market Street"),
            "ShippingAddress": address("Dock"),
        })
    }

    fn mail(&self, what: &str) -> String {
        format!("{}-{what}@customer.example", self.key.to_lowercase())
    }

    /// Returns the shop's data of the customer. `what` marks the version of its name.
    fn shopper(&self, what: &str, mail: &str, phone: &str) -> Json {
        let id = 9_000_000 + self.number;
        json!({
            "id": id,
            "admin_graphql_api_id": format!("gid://shopify/Customer/{id}"),
            "multipass_identifier": self.key,
            "first_name": "Customer",
            "last_name": format!("{} {what}", self.number),
            "email": mail,
            "phone": phone,
            "updated_at": SystemClock.now().to_string(),
        })
    }
}

/// Plays the customer with this number.
#[expect(clippy::too_many_lines, reason = "one story, told from its beginning to its end")]
pub(super) async fn play(stage: Arc<DemoStage>, number: u64) -> Result<Vec<Expectation>, StallError> {
    let company = if matches!(number % 10, 2 | 3 | 4 | 9) { "de" } else { "us" };
    let ending = if number % 10 == 7 { "-MISSING" } else { "" };
    let customer = Customer { key: format!("CU-{number:06}{ending}"), number, company };
    let key = customer.key.clone();
    let edit = |what: &Json| stage.edit_screen("crm", &customer.screen(), what);
    let ready = async || stage.wait_for_state(KIND, &key, &["ready"]).await;
    let mail_is = async |mail: &str| {
        stage.wait_for_fields(KIND, &key, |fields| fields.path("email") == Some(&Value::from(mail))).await
    };
    let asks = async |what: &str, data: Json| {
        let id = format!("{what} {key}");
        stage.send_event("portal", (KIND, &key), &format!("customer.{what}"), &id, &data).await
    };
    match number % 10 {
        // Finance sets its credit limit and changes it.
        0 => {
            edit(&customer.account("one"))?;
            ready().await?;
            set_limits(&stage, &key, "5000.00", "Net 30")?;
            set_limits(&stage, &key, "7500.50", "Net 60")?;
            let limit = Value::parse_decimal("7500.50");
            let set = |fields: &Value| fields.path("credit_limit").and_then(Value::as_decimal) == limit;
            stage.wait_for_fields(KIND, &key, set).await?;
        }
        // Three edits at once, then an old webhook that arrives late.
        1 => {
            for what in ["one", "two", "three"] {
                edit(&customer.account(what))?;
            }
            mail_is(&customer.mail("three")).await?;
            let mut data = customer.account("zero");
            data["Id"] = json!(key);
            data["SystemModstamp"] = json!("2026-01-01T00:00:00Z");
            let body = json!({"type": "account.changed", "timestamp": "2026-01-01T00:00:00Z", "data": data});
            stage.send("crm", &body, &format!("msg_{key}_old")).await?;
        }
        // The shop reports the customer before the CRM does.
        2 => {
            edit_shopper(&stage, &customer, &customer.shopper("shop", &customer.mail("shop"), "1")).await?;
            mail_is(&customer.mail("shop")).await?;
            edit(&customer.account("one"))?;
            mail_is(&customer.mail("one")).await?;
        }
        // The shop proposes a new address: a person accepts it and the CRM follows, or keeps the CRM's.
        3 | 4 => {
            edit(&customer.account("one"))?;
            ready().await?;
            let (mail, take) = (customer.mail("shop"), number % 10 == 3);
            propose_mail(&stage, &customer, &mail, take).await?;
            if take {
                mail_is(&mail).await?;
                edit(&json!({"Email__c": mail}))?;
            }
        }
        // Another system sends a credit limit, which only the ERP may set; then the ERP sets it.
        5 => {
            edit(&customer.account("one"))?;
            ready().await?;
            let limit = json!({"revision": "2027-01-01", "credit_limit": "1000000"});
            DemoStage::expect_refusal(
                asks("changed", limit).await?,
                &format!("a credit limit of {key} from elsewhere"),
            )?;
            set_limits(&stage, &key, "100", "Net 10")?;
            stage.wait_for_fields(KIND, &key, |fields| fields.path("payment_terms").is_some()).await?;
        }
        // Another process needs the customer before any system has reported it.
        6 => {
            asks("wanted", json!({})).await?;
            ready().await?;
            edit(&customer.account("one"))?;
            mail_is(&customer.mail("one")).await?;
        }
        // Another process needs the customer, which no system has until a person adds it.
        7 => {
            asks("wanted", json!({})).await?;
            stage.wait_for_state(KIND, &key, &["missing"]).await?;
            edit(&customer.account("one"))?;
            mail_is(&customer.mail("one")).await?;
        }
        // Another system may change a field that the CRM owns; later the CRM changes it again.
        8 => {
            edit(&customer.account("one"))?;
            ready().await?;
            let address =
                json!({"street": "Quay 1", "city": "Kiel", "postal_code": "24103", "country": "DE"});
            asks("changed", json!({"revision": "2027-01-01", "shipping": address})).await?;
            let at_quay = |fields: &Value| {
                fields.path("shipping.street").is_some_and(|at| *at == Value::from("Quay 1"))
            };
            stage.wait_for_fields(KIND, &key, at_quay).await?;
            edit(&customer.account("two"))?;
            mail_is(&customer.mail("two")).await?;
        }
        _ => {
            edit(&customer.account("one"))?;
            ready().await?;
            if number % 20 == 9 {
                stage.wait_for_fields(KIND, &key, |fields| fields.path("ids.shop").is_some()).await?;
            }
            edit_phone(&stage, &customer, "9").await?;
            edit_partner(&stage, &customer).await?;
            edit(&json!({"Phone": "+49 40 10", "ParentId": format!("CU-PARENT-{number}")}))?;
            stage
                .wait_for_fields(KIND, &key, |fields| fields.path("phone") == Some(&Value::from("+49 40 10")))
                .await?;
        }
    }
    Ok(vec![stage.wait_for_end(KIND, &key, &["ready"]).await?])
}

/// Sets a customer's credit limit and payment terms as the finance department.
fn set_limits(stage: &DemoStage, key: &str, limit: &str, terms: &str) -> Result<(), StallError> {
    let typed = json!({"creditLimit": limit, "terms": {"refName": terms}});
    stage.edit_screen("erp", &format!("screen/customers/{key}"), &typed)
}

/// Reports another email address from the shop, and lets a person decide.
async fn propose_mail(
    stage: &DemoStage,
    customer: &Customer,
    mail: &str,
    take: bool,
) -> Result<(), StallError> {
    let account = customer.account("one");
    let phone = account["Phone"].as_str().unwrap_or_default();
    edit_shopper(stage, customer, &customer.shopper("one", mail, phone)).await?;
    stage.settle_conflict(KIND, &customer.key, take).await
}

/// Reports another telephone number from the shop. Just after our write it may be one that the write has replaced, so a person confirms it.
async fn edit_phone(stage: &DemoStage, customer: &Customer, phone: &str) -> Result<(), StallError> {
    edit_shopper(stage, customer, &customer.shopper("one", &customer.mail("one"), phone)).await?;
    let has_it = |fields: &Value| fields.path("phone") == Some(&Value::from(phone));
    tokio::select! {
        taken = stage.wait_for_fields(KIND, &customer.key, has_it) => return taken,
        settled = stage.settle_conflict(KIND, &customer.key, true) => settled?,
    }
    stage.wait_for_fields(KIND, &customer.key, has_it).await
}

/// Changes the business partner in S/4HANA, which knows the customer only by its own number. A person keeps the CRM's value.
async fn edit_partner(stage: &DemoStage, customer: &Customer) -> Result<(), StallError> {
    let partner = Mutex::new(None);
    let has_number = |fields: &Value| {
        let number = fields.path("ids.s4").and_then(Value::as_text).map(ToOwned::to_owned);
        let found = number.is_some();
        *partner.lock() = number;
        found
    };
    stage.wait_for_fields(KIND, &customer.key, has_number).await?;
    let partner = partner.into_inner().unwrap_or_default();
    let typed = json!({"YY1_ContactEmail_bus": customer.mail("s4")});
    stage.edit_screen("s4", &format!("screen/partners/{partner}"), &typed)?;
    stage.settle_conflict(KIND, &customer.key, false).await
}

/// Changes a shopper's account and sends the shop's webhook.
async fn edit_shopper(stage: &DemoStage, customer: &Customer, shopper: &Json) -> Result<(), StallError> {
    let typed = json!({
        "firstName": format!("{} {}", shopper["first_name"].as_str().unwrap_or_default(),
            shopper["last_name"].as_str().unwrap_or_default()),
        "email": shopper["email"],
        "phone": shopper["phone"],
    });
    stage.edit_screen("shop", &format!("screen/customers/{}", shopper["id"]), &typed)?;
    stage.send_shop_webhook("customers/update", &format!("shop-{}", customer.key), shopper, false).await
}

/// Compares a customer with CRM, both ERPs and the shop.
pub(super) fn check(audit: &mut SystemsAudit, seen: &EntitySample) {
    let key = seen.key();
    let german = seen.text("legal_entity") == "de";
    check_crm(audit, seen);
    if german {
        audit.check_absent(seen, "erp", "customer", key);
        let partner = [
            ("BusinessPartner", seen.field("ids.s4")),
            ("BusinessPartnerIDByExtSystem", Value::from(key)),
            ("OrganizationBPName1", seen.field("name")),
            ("YY1_ContactEmail_bus", or_empty(seen.field("email"))),
        ];
        audit.check_record(seen, "s4", "partner", key, &partner);
        // The shop has the account that only its shopper changed.
        let shopper = [
            ("firstName", seen.field("name")),
            ("email", or_empty(seen.field("email"))),
            ("phone", seen.field("phone")),
        ];
        audit.check_record(seen, "shop", "customer", &seen.text("ids.shop"), &shopper);
    } else {
        audit.check_absent(seen, "s4", "partner", key);
        check_erp(audit, seen);
    }
}

fn or_empty(value: Value) -> Value {
    if value.is_null() { Value::from("") } else { value }
}

/// Compares a customer with the CRM. It has no record of customers that only other systems know.
fn check_crm(audit: &mut SystemsAudit, seen: &EntitySample) {
    let key = seen.key();
    let address = |path: &str| match seen.field(path) {
        Value::Null => Value::Null,
        _ => Value::map(
            [
                ("street", "street"),
                ("city", "city"),
                ("postalCode", "postal_code"),
                ("countryCode", "country"),
            ]
            .map(|(theirs, ours)| (theirs, seen.field(&format!("{path}.{ours}")))),
        ),
    };
    if key.starts_with("ACC-") {
        // Nobody edited this account; it only has what the ERP reported.
        let reported = [
            ("ErpNumber__c", seen.field("ids.erp")),
            ("CreditLimit__c", seen.field("credit_limit")),
            ("PaymentTerms__c", seen.field("payment_terms")),
        ];
        audit.check_record(seen, "crm", "account", key, &reported);
    } else if key.starts_with("CU-") {
        audit.check_record(
            seen,
            "crm",
            "account",
            key,
            &[
                ("Name", seen.field("name")),
                ("Email__c", seen.field("email")),
                ("Phone", seen.field("phone")),
                ("ParentId", seen.field("parent")),
                ("LegalEntity__c", seen.field("legal_entity")),
                ("BillingAddress", address("billing")),
                ("ShippingAddress", address("shipping")),
                ("ErpNumber__c", seen.field("ids.erp")),
                ("CreditLimit__c", seen.field("credit_limit")),
                ("PaymentTerms__c", seen.field("payment_terms")),
            ],
        );
    } else {
        audit.check_absent(seen, "crm", "account", key);
    }
}

fn check_erp(audit: &mut SystemsAudit, seen: &EntitySample) {
    let key = seen.key();
    let id = Value::from(format!("CUST-{key}"));
    audit.check(seen, "erp customer id", seen.field("ids.erp") == id, &seen.text("ids.erp"));
    let (bill, ship) = ("addressBook.items.0.addressBookAddress", "addressBook.items.1.addressBookAddress");
    let mut fields = vec![
        ("companyName".to_owned(), seen.field("name")),
        ("email".to_owned(), or_empty(seen.field("email"))),
        ("parent.externalId".to_owned(), seen.field("parent")),
        ("creditLimit".to_owned(), seen.field("credit_limit")),
        ("terms.refName".to_owned(), seen.field("payment_terms")),
    ];
    for (theirs, ours) in [(bill, "billing"), (ship, "shipping")] {
        for (their, our) in
            [("addr1", "street"), ("city", "city"), ("zip", "postal_code"), ("country.id", "country")]
        {
            fields.push((format!("{theirs}.{their}"), seen.field(&format!("{ours}.{our}"))));
        }
    }
    let fields: Vec<_> = fields.iter().map(|(path, value)| (path.as_str(), value.clone())).collect();
    audit.check_record(seen, "erp", "customer", key, &fields);
}
