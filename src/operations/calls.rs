//! Shows the calls of a record, masked, and has successful ones kept on request.

use std::time::Duration;

use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::{Mask, MaskedValues, Redactor, mask_text};
use syncline_actors::process::BUILTIN;
use syncline_actors::process::personal::PersonalRules;
use syncline_actors::rights::ActionKind;
use syncline_actors::value::Value;
use syncline_api::{CallInfo, CallKeeping, KeepCallsRequest, OperateCalls, Principal, RecordCalls, Refusal};
use syncline_tasks::calls::load_calls;

use super::pause::parse_pause_end;
use super::{OperationsService, store_refusal, to_refusal};

/// The longest time for which successful calls can be asked for at once.
const KEEP_MAX: Duration = Duration::from_hours(24);

/// Maximum number of systems and records whose successful calls are kept at the same time.
const SUBJECTS_MAX: usize = 50;

/// Maximum number of a record's owners whose data is looked for in its calls.
const OWNERS_MAX: usize = 8;

/// Names under which systems send personal data, also such that no process declares.
const PERSONAL: [&str; 12] = [
    "email",
    "phone",
    "telephone",
    "mobile",
    "street",
    "first_name",
    "last_name",
    "given_name",
    "family_name",
    "birth",
    "birthday",
    "iban",
];

#[syncline_macros::async_impl]
impl OperateCalls for OperationsService {
    async fn list_calls(&self, id: &EntityId) -> Result<RecordCalls, Refusal> {
        self.show_calls(id, false).await
    }

    async fn reveal_calls(&self, who: &Principal, id: &EntityId) -> Result<RecordCalls, Refusal> {
        let calls = self.show_calls(id, true).await?;
        let (about, words) = (id.to_string(), format!("saw the personal data in the calls of {id}"));
        self.audit_action(who, ("export", &words), &about, "").await;
        Ok(calls)
    }

    async fn keep_calls(&self, who: &Principal, ask: &KeepCallsRequest) -> Result<CallKeeping, Refusal> {
        let subject = match (&ask.connector, &ask.record) {
            (Some(name), None) => {
                self.find_connector(name).await?;
                self.rights.check(who, ActionKind::Pause, name)?;
                name.clone()
            }
            (None, Some(record)) => {
                let id = EntityId::parse(record)
                    .map_err(|error| Refusal::Malformed(format!("`record`: {error}")))?;
                self.load_state(&id).await?;
                id.to_string()
            }
            _ => return Err(Refusal::Malformed("name either `connector` or `record`".to_owned())),
        };
        let now = self.clock.now();
        let until = (ask.until.trim() != "now").then(|| parse_pause_end(&ask.until, now)).transpose()?;
        if until.is_some_and(|until| until.since(now) > KEEP_MAX) {
            return Err(Refusal::Malformed(
                "calls can be kept for a day at most: write `24h` or less".to_owned(),
            ));
        }
        if until.is_some()
            && self.overrides.current().systems.count_other_keepings(&subject, now) >= SUBJECTS_MAX
        {
            let why = format!(
                "the calls of {SUBJECTS_MAX} systems and records are kept already: end some with `now`"
            );
            return Err(Refusal::Conflict(why));
        }
        self.overrides.set_keeping(&subject, until).await.map_err(|error| store_refusal(&error))?;
        let words = match until {
            Some(until) => format!("had the calls of {subject} kept until {until}"),
            None => format!("ended the keeping of the calls of {subject}"),
        };
        self.audit_action(who, ("order", &words), &subject, "").await;
        Ok(CallKeeping { until: until.map(|until| until.to_string()) })
    }
}

impl OperationsService {
    async fn show_calls(&self, id: &EntityId, with_personal: bool) -> Result<RecordCalls, Refusal> {
        let state = self.load_state(id).await?;
        // The answers to a poll or a comparison have the data of many records.
        if self.viewer.is_some() && BUILTIN.contains(&id.kind()) {
            return Ok(RecordCalls::default());
        }
        let _turn = self.readers.acquire().await;
        let mut calls = load_calls(&self.router, id).await.map_err(|error| to_refusal(&error))?;
        let until = self.overrides.current().systems.find_keeping(&id.to_string(), self.clock.now());
        calls.keeps_until = until.map(|until| until.to_string());
        if calls.items.is_empty() {
            return Ok(calls);
        }
        let mask = if with_personal { self.mask() } else { self.mask().union(&Mask::new(PERSONAL)) };
        let personal = if with_personal { Vec::new() } else { self.list_personal_values(id, &state).await? };
        let found = collect_values(&mask, personal, &state, &calls.items);
        let hide = Redactor::new(&mask, &found);
        for call in &mut calls.items {
            mask_call(&mask, &hide, call);
        }
        Ok(calls)
    }

    /// Returns the values of the personal fields of a record, and of the people to whom it belongs.
    async fn list_personal_values(&self, id: &EntityId, state: &State) -> Result<Vec<Value>, Refusal> {
        let find_rules = |id: &EntityId| self.host().catalog().newest(id.kind())?.personal.as_ref();
        let (Some(rules), mut values) = (find_rules(id), Vec::new()) else { return Ok(Vec::new()) };
        add_personal(rules, "", &state.fields, &mut values);
        for owner in rules.list_owners(id, state).into_iter().take(OWNERS_MAX) {
            let state = self.router.state(&owner).await.map_err(|error| to_refusal(&error))?;
            if let Some((rules, state)) = find_rules(&owner).zip(state) {
                add_personal(rules, "", &state.fields, &mut values);
            }
        }
        Ok(values)
    }
}

fn add_personal(rules: &PersonalRules, path: &str, value: &Value, values: &mut Vec<Value>) {
    match value {
        _ if !path.is_empty() && rules.is_erased(path) => values.push(value.clone()),
        Value::Map(members) => members.iter().for_each(|(name, inner)| {
            add_personal(rules, format!("{path}.{name}").trim_start_matches('.'), inner, values);
        }),
        Value::List(items) => items.iter().for_each(|item| add_personal(rules, path, item, values)),
        _ => {}
    }
}

/// Collects the values that must not be shown, wherever a call repeats them.
fn collect_values(mask: &Mask, personal: Vec<Value>, state: &State, calls: &[CallInfo]) -> MaskedValues {
    let mut found = MaskedValues::of_state(mask, state);
    Mask::new(["all"]).collect_masked(&Value::map([("all", Value::list(personal))]), &mut found);
    let messages = calls.iter().flat_map(|call| call.request.iter().chain(&call.answer));
    for body in messages.filter_map(|message| parse_json(&message.body)) {
        mask.collect_masked(&body, &mut found);
    }
    found
}

fn parse_json(body: &str) -> Option<Value> {
    Value::from_json(body.as_bytes(), body.len())
        .ok()
        .filter(|json| matches!(json, Value::Map(_) | Value::List(_)))
}

fn mask_call(mask: &Mask, hide: &Redactor<'_>, call: &mut CallInfo) {
    let mask_any = |text: &mut String| {
        *text = match parse_json(text) {
            Some(json) => {
                let shown = hide.redact_value(&json);
                if shown == json {
                    return;
                }
                shown.to_json()
            }
            None => hide.redact_text(&mask_markup(mask, text)).into_owned(),
        };
    };
    mask_any(&mut call.detail);
    for message in call.request.iter_mut().chain(&mut call.answer) {
        mask_any(&mut message.line);
        mask_any(&mut message.body);
        message.headers.iter_mut().filter(|(name, _)| *name != "host").for_each(|(_, value)| mask_any(value));
    }
}

/// Masks the text of XML elements, and the values of a query or a form, that have masked names.
fn mask_markup(mask: &Mask, text: &str) -> String {
    let (between, before_value) = if text.trim_start().starts_with('<') { ("<", '>') } else { ("&", '=') };
    let parts = text.split(between).map(|part| {
        let Some((start, value)) = part.split_once(before_value) else { return part.to_owned() };
        let name =
            if before_value == '>' { start.split(' ').next() } else { start.rsplit(['?', ' ', '"']).next() };
        let is_masked =
            !start.starts_with('/') && !value.trim().is_empty() && name.is_some_and(|name| mask.covers(name));
        // A space would end the value for the masks that follow.
        if is_masked {
            format!("{start}{before_value}{}", mask_text(value).replace(' ', ""))
        } else {
            part.to_owned()
        }
    });
    parts.collect::<Vec<_>>().join(between)
}

#[cfg(test)]
mod tests {
    use syncline_api::CallMessage;

    use super::*;

    #[test]
    fn personal_data_is_masked_in_every_format() {
        for body in [
            r#"{"id":7001,"contact":{"street":"Long Lane 12"}}"#,
            r#"{"id":7001,"contact":{"street":"Long Lane 12","note":"cut he"#,
            "<a><id>7001</id><ns:Street kind='x'>Long Lane 12</ns:Street></a>",
            "GET /people?id=7001&street=Long Lane 12",
            "id=7001&address[street]=Long Lane 12",
        ] {
            let answer = Some(CallMessage { body: body.to_owned(), ..CallMessage::default() });
            let (mut call, mask) = (CallInfo { answer, ..CallInfo::default() }, Mask::new(PERSONAL));
            mask_call(&mask, &Redactor::new(&mask, &MaskedValues::default()), &mut call);
            let shown = call.answer.unwrap().body;
            assert!(shown.contains("7001") && !shown.contains("Long") && !shown.contains("Lane"), "{shown}");
        }
    }
}
