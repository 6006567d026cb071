//! Compares a system's record with its entity. Pure functions without I/O.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::entity::State;
use syncline_actors::expr::Scope;
use syncline_actors::id::EntityId;
use syncline_actors::mask::Mask;
use syncline_actors::value::Value;
use syncline_connector::contract::{ListRule, ReconcileRule};

/// The result of comparing a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RecordDrift {
    /// All fields agree.
    Equal,
    /// At least one field differs.
    Differs,
    /// The system does not have the record.
    Missing,
    /// A change is still on its way to the system, so the record is compared another time.
    Stale,
}

impl RecordDrift {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Equal => "equal",
            Self::Differs => "differs",
            Self::Missing => "missing",
            Self::Stale => "stale",
        }
    }
}

/// The correction to apply to records that differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Correction {
    /// Corrects nothing.
    None,
    /// The side that does not own the field.
    ByOwner,
    /// Corrects the system, because a person has chosen our values.
    Ours,
    /// Corrects the entity, because a person has chosen the system's values.
    Theirs,
}

impl Correction {
    const WORDS: [(&'static str, Self); 4] =
        [("", Self::None), ("owner", Self::ByOwner), ("ours", Self::Ours), ("theirs", Self::Theirs)];

    fn word(self) -> &'static str {
        Self::WORDS.iter().find(|(_, own)| *own == self).map_or("", |(word, _)| word)
    }

    /// Parses it from the input of a call, or from the field of a run. Older versions wrote true or false.
    pub(super) fn parse(value: &Value) -> Self {
        let text = if value.as_bool() == Some(true) { "owner" } else { value.as_text().unwrap_or_default() };
        Self::WORDS.iter().find(|(word, _)| *word == text).map_or(Self::None, |(_, own)| *own)
    }

    /// Returns true if anything is corrected.
    pub(super) fn is_wanted(self) -> bool {
        self != Self::None
    }
}

/// A field that differs.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct FieldMismatch {
    pub(super) name: String,
    pub(super) ours: Value,
    pub(super) theirs: Value,
    pub(super) is_theirs: bool,
}

/// The result of a comparison, with the possible corrections.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct RecordComparison {
    pub(super) class: RecordDrift,
    pub(super) fields: Vec<FieldMismatch>,
    /// The call that corrects the system: operation and input.
    pub(super) repair: Option<Value>,
    /// The data of the message that corrects the entity.
    pub(super) take: Option<Value>,
    pub(super) correction: Correction,
}

impl RecordComparison {
    /// Converts the result to the form that the run stores, with masked fields. `repair` is the call that is made; `taken` is true if the
    /// entity accepted the system's values.
    pub(super) fn to_report(&self, key: &str, mask: &Mask, repair: Option<Value>, taken: bool) -> Value {
        let field = |field: &FieldMismatch| {
            Value::map([
                ("field", Value::from(&*field.name)),
                ("ours", mask.redact_at(&field.name, &field.ours)),
                ("theirs", mask.redact_at(&field.name, &field.theirs)),
                ("owner", Value::from(if field.is_theirs { "them" } else { "us" })),
            ])
        };
        let done = if repair.is_some() {
            "repair"
        } else if taken {
            "taken"
        } else {
            "none"
        };
        let wrong = matches!(self.class, RecordDrift::Differs | RecordDrift::Missing);
        // Fields that we own are repaired in the system, and those that it owns are corrected here. If both
        // kinds differ, both corrections are needed.
        let ours = self.class == RecordDrift::Missing || self.fields.iter().any(|field| !field.is_theirs);
        let theirs = self.fields.iter().any(|field| field.is_theirs);
        let open = wrong
            && match self.correction {
                Correction::Ours => repair.is_none(),
                Correction::Theirs => !taken,
                _ => (ours && repair.is_none()) || (theirs && !taken),
            };
        Value::map([
            ("class", Value::from(self.class.word())),
            ("repair", repair.unwrap_or_default()),
            ("taken", Value::Bool(taken)),
            ("open", Value::Bool(open)),
            (
                "drift",
                Value::map([
                    ("key", Value::from(key)),
                    ("class", Value::from(self.class.word())),
                    ("fields", Value::list(self.fields.iter().map(field))),
                    ("done", Value::from(done)),
                ]),
            ),
        ])
    }
}

/// Members added to an operation's input: the entity's key, and what is corrected. Operations do not read them.
const KEY: &str = "$entity";
const APPLIES: &str = "$applies";

/// Adds the entity's key, and what is corrected, to an operation's input.
pub(super) fn to_item(input: &Value, key: &str, correction: Correction) -> Value {
    let mut all = input.as_map().cloned().unwrap_or_default();
    all.insert(KEY.into(), Value::from(key));
    all.insert(APPLIES.into(), Value::from(correction.word()));
    Value::Map(Arc::new(all))
}

pub(super) fn parse_item(input: &Value) -> (String, Correction) {
    let key = input.get(KEY).map_or_default(Value::to_plain_text);
    (key, Correction::parse(input.get(APPLIES).unwrap_or(&Value::Null)))
}

/// An entity as expressions see it.
struct EntityView<'s> {
    kind: &'s str,
    fields: &'s Value,
    entity: Value,
}

impl<'s> EntityView<'s> {
    fn new(how: &'s ReconcileRule, entity: &EntityId, state: &'s State) -> Self {
        let about = Value::map([("key", Value::from(entity.key())), ("status", Value::from(&*state.status))]);
        Self { kind: &how.kind.value, fields: &state.fields, entity: about }
    }

    fn scope(&self) -> Scope<'_> {
        Scope::new().with(self.kind, self.fields).with("entity", &self.entity)
    }
}

/// Returns the input of the operation that reads the entity's record; `None` if the system need not have the
/// entity, or if the input cannot be computed.
pub(super) fn read_input(how: &ReconcileRule, entity: &EntityId, state: &State) -> Option<Value> {
    let view = EntityView::new(how, entity, state);
    let wanted = how.when.as_ref().is_none_or(|when| when.eval_bool(&view.scope()).unwrap_or(false));
    let wanted = wanted && !syncline_actors::process::personal::is_erased(state);
    if wanted { how.with.eval(&view.scope()).ok() } else { None }
}

/// Compares the system's answer with an entity.
///
/// # Errors
/// If an expression over the answer fails: the connector's file does not match the system.
pub(super) fn compare(
    (system, how): (&str, &ReconcileRule),
    entity: &EntityId,
    state: &State,
    result: &Value,
    correction: Correction,
) -> Result<RecordComparison, String> {
    let view = EntityView::new(how, entity, state);
    let scope = || view.scope().with("result", result);
    let nothing =
        |class| RecordComparison { class, fields: Vec::new(), repair: None, take: None, correction };
    let is_erased = syncline_actors::process::personal::is_erased(state);
    if is_erased || state.pending.values().any(|effect| *effect.connector == *system) {
        return Ok(nothing(RecordDrift::Stale));
    }
    let absent = match &how.absent {
        Some(absent) => absent.eval_bool(&scope()).map_err(|error| error.to_string())?,
        None => result.is_null(),
    };
    let repair = |fields: &[FieldMismatch]| {
        let wrong = match correction {
            Correction::Ours => true,
            Correction::Theirs => false,
            _ => absent || fields.iter().any(|field| !field.is_theirs),
        };
        let call = how.repair.as_ref().filter(|_| wrong)?;
        let input = call.with.eval(&scope()).ok()?;
        Some(Value::map([("operation", Value::from(&*call.call.value)), ("input", input)]))
    };
    if absent {
        return Ok(RecordComparison { repair: repair(&[]), ..nothing(RecordDrift::Missing) });
    }
    let mut fields = Vec::new();
    for field in &how.fields {
        // A field that the entity does not have yet counts as null.
        let ours = field.ours.eval(&view.scope()).unwrap_or_default();
        let theirs = field.theirs.eval(&scope()).map_err(|error| error.to_string())?;
        if !is_same(&ours, &theirs) {
            fields.push(FieldMismatch {
                name: field.name.value.clone(),
                ours,
                theirs,
                is_theirs: field.is_theirs,
            });
        }
    }
    if fields.is_empty() {
        return Ok(nothing(RecordDrift::Equal));
    }
    let is_taken = match correction {
        Correction::Ours => false,
        Correction::Theirs => true,
        _ => fields.iter().any(|field| field.is_theirs),
    };
    let take = how.take.as_ref().filter(|_| is_taken);
    let take = take.and_then(|take| take.map.eval(&scope()).ok());
    Ok(RecordComparison { class: RecordDrift::Differs, repair: repair(&fields), take, fields, correction })
}

/// Returns true if two values are equal. Numbers are compared by value, whatever their digits and even if one of them is text.
fn is_same(ours: &Value, theirs: &Value) -> bool {
    if ours == theirs {
        return true;
    }
    let number =
        |value: &Value| value.as_decimal().or_else(|| value.as_text().and_then(Value::parse_decimal));
    match (ours.as_text(), theirs.as_text()) {
        (Some(_), Some(_)) => false,
        _ => number(ours).zip(number(theirs)).is_some_and(|(ours, theirs)| ours == theirs),
    }
}

/// Reads a page of the system's records: their keys, and the cursor of the next page.
pub(super) fn read_page(
    list: &ListRule,
    cursor: &Value,
    result: &Value,
) -> Result<(Vec<String>, Option<Value>), String> {
    let scope = || Scope::new().with("result", result).with("cursor", cursor);
    let items = list.items.eval(&scope()).map_err(|error| error.to_string())?;
    let items = items.as_list().ok_or_else(|| format!("`{}` gives no list", list.items.source()))?;
    let key = |item: &Value| {
        let key = list.key.eval(&Scope::new().with("item", item));
        key.map(|key| key.to_plain_text()).map_err(|error| error.to_string())
    };
    let keys = items.iter().map(key).collect::<Result<Vec<_>, _>>()?;
    let next = list.cursor.as_ref().map(|expr| expr.eval(&scope()).map_err(|error| error.to_string()));
    Ok((keys, next.transpose()?.filter(|next| !next.is_null())))
}

/// Counts how often each field differs in a run's drift.
pub(crate) fn count_by_field(drift: &Value) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    let fields = drift.as_list().unwrap_or_default().iter().filter_map(|one| one.get("fields")?.as_list());
    for field in fields.flatten().filter_map(|field| field.get("field")) {
        *counts.entry(field.to_plain_text()).or_default() += 1;
    }
    counts
}

#[cfg(test)]
mod tests {
    use syncline_actors::decision::Effect;
    use syncline_actors::id::EffectId;
    use syncline_actors::time::Timestamp;
    use syncline_connector::contract;

    use super::*;

    const ERP: &str = r#"
connector: erp
owner: {team: erp, escalate: erp-desk}
base_url: http://127.0.0.1:1
auth: {scheme: none}
operations:
  get: {method: GET, path: "/orders/{input.id}"}
  put: {method: PUT, path: "/orders/{input.id}", idempotency: natural}
reconcile:
  order:
    policy: apply
    read: get
    with: {id: order.erp_id}
    when: "has(order.erp_id)"
    absent: "default(result.absent, false)"
    fields:
      total: {ours: order.total, theirs: result.total}
      terms: {ours: order.terms, theirs: result.terms, owner: them}
    repair: {call: put, with: {id: order.erp_id, total: order.total}}
    take: {event: order.terms_changed, map: {terms: result.terms}}
"#;

    fn how() -> Arc<ReconcileRule> {
        let connector = contract::read("erp.yaml", ERP).unwrap_or_else(|problems| panic!("{problems:#?}"));
        connector.reconcile[0].clone()
    }

    fn json(text: &str) -> Value {
        Value::from_json(text.as_bytes(), 1 << 20).expect("it is JSON")
    }

    fn state(fields: &str) -> State {
        State { version: 1, status: "booked".into(), fields: json(fields), ..State::default() }
    }

    fn found(fields: &str, result: &str) -> RecordComparison {
        corrected(fields, result, Correction::ByOwner)
    }

    fn corrected(fields: &str, result: &str, correction: Correction) -> RecordComparison {
        let entity = EntityId::new("order", "SO-1").expect("a legal id");
        compare(("erp", &*how()), &entity, &state(fields), &json(result), correction).expect("it compares")
    }

    #[test]
    fn a_person_can_take_either_side_whoever_owns_the_field() {
        let (ours, theirs) =
            (r#"{"erp_id":"7","total":10.10,"terms":"net 30"}"#, r#"{"total":9,"terms":"net 30"}"#);
        let open = |found: &RecordComparison, taken: bool| {
            found.to_report("SO-1", &Mask::default(), found.repair.clone(), taken).get("open").cloned()
        };
        let sent = corrected(ours, theirs, Correction::Ours);
        assert!(sent.repair.is_some() && sent.take.is_none());
        assert_eq!(open(&sent, false), Some(Value::Bool(false)));
        let taken = corrected(ours, theirs, Correction::Theirs);
        assert!(taken.repair.is_none() && taken.take.is_some());
        assert_eq!(
            (open(&taken, true), open(&taken, false)),
            (Some(Value::Bool(false)), Some(Value::Bool(true)))
        );
        assert_eq!(Correction::parse(&Value::Bool(true)), Correction::ByOwner, "as older versions wrote it");
    }

    #[test]
    fn what_the_system_need_not_know_is_not_asked_for() {
        let entity = EntityId::new("order", "SO-1").expect("a legal id");
        assert_eq!(read_input(&how(), &entity, &state("{}")), None);
        let asked = read_input(&how(), &entity, &state(r#"{"erp_id":"7"}"#)).expect("it is asked for");
        assert_eq!(asked, json(r#"{"id":"7"}"#));
        assert_eq!(
            parse_item(&to_item(&asked, "SO-1", Correction::Ours)),
            ("SO-1".to_owned(), Correction::Ours)
        );
    }

    #[test]
    fn numbers_agree_by_value() {
        let ours = r#"{"erp_id":"7","total":"10.10","terms":"net 30"}"#;
        for total in ["10.10", "\"10.1\"", "10.100"] {
            let theirs = format!(r#"{{"total":{total},"terms":"net 30"}}"#);
            let class = found(&ours.replace("\"10.10\"", "10.1"), &theirs).class;
            assert_eq!(class, RecordDrift::Equal, "{total}");
        }
    }

    #[test]
    fn our_field_is_repaired_and_theirs_is_taken() {
        let ours = r#"{"erp_id":"7","total":10.10,"terms":"net 30"}"#;
        let found_ours = found(ours, r#"{"total":9,"terms":"net 30"}"#);
        assert_eq!((found_ours.class, found_ours.take.is_some()), (RecordDrift::Differs, false));
        assert_eq!(found_ours.repair, Some(json(r#"{"operation":"put","input":{"id":"7","total":10.10}}"#)));
        let found_theirs = found(ours, r#"{"total":10.1,"terms":"net 60"}"#);
        assert_eq!(found_theirs.repair, None, "what the system owns is never overwritten");
        assert_eq!(found_theirs.take, Some(json(r#"{"terms":"net 60"}"#)));
        let told = found_theirs.to_report("SO-1", &Mask::default(), None, false);
        assert_eq!(told.get("open"), Some(&Value::Bool(true)), "held until somebody decides");
        assert_eq!(
            found_theirs.to_report("SO-1", &Mask::default(), None, true).get("open"),
            Some(&Value::Bool(false))
        );
        let both = found(ours, r#"{"total":9,"terms":"net 60"}"#);
        let told = both.to_report("SO-1", &Mask::default(), both.repair.clone(), false);
        assert_eq!(told.get("open"), Some(&Value::Bool(true)), "one of the two is not enough");
        let drift = Value::list([told.get("drift").expect("it tells").clone()]);
        assert_eq!(
            count_by_field(&drift),
            BTreeMap::from([("terms".to_owned(), 1), ("total".to_owned(), 1)])
        );
    }

    #[test]
    fn what_is_not_there_is_missing_and_what_is_on_its_way_is_stale() {
        let ours = r#"{"erp_id":"7","total":1,"terms":"x"}"#;
        let missing = found(ours, r#"{"absent":true}"#);
        assert!(missing.class == RecordDrift::Missing && missing.repair.is_some());
        let mut waiting = state(ours);
        let id = EffectId { seq: 3, n: 0 };
        let effect = Effect {
            id,
            name: "put".into(),
            connector: "erp".into(),
            operation: "put".into(),
            input: Value::Null,
            undoes: None,
            due: Timestamp(0),
        };
        waiting.pending.insert(id, effect);
        let entity = EntityId::new("order", "SO-1").expect("a legal id");
        let by_owner = Correction::ByOwner;
        let stale = compare(("erp", &*how()), &entity, &waiting, &json(r#"{"total":9}"#), by_owner);
        let stale = stale.expect("it compares");
        assert_eq!((stale.class, stale.repair), (RecordDrift::Stale, None));
        assert!(
            compare(("erp", &*how()), &entity, &state(ours), &json(r#"{"total":9}"#), by_owner).is_err(),
            "no `terms`"
        );
    }

    #[test]
    fn what_is_masked_is_compared_whole_and_told_by_its_end() {
        let ours = r#"{"erp_id":"7","total":1,"terms":"DE89370400440532013000"}"#;
        let theirs = r#"{"total":1,"terms":"DE02120300000000202051"}"#;
        let (mask, found) = (Mask::new(["terms"]), found(ours, theirs));
        assert_eq!(
            found.take,
            Some(json(r#"{"terms":"DE02120300000000202051"}"#)),
            "the entity gets all of it"
        );
        let told = found.to_report("SO-1", &mask, None, true).to_json();
        assert!(told.contains("•••• 3000") && told.contains("•••• 2051"), "{told}");
        assert!(!told.contains("DE89") && !told.contains("DE02"), "{told}");
        let entity = EntityId::new("order", "SO-1").expect("a legal id");
        let theirs = json(r#"{"total":{"terms":"DE02120300000000202051"}}"#);
        let why = compare(("erp", &*how()), &entity, &state(ours), &theirs, Correction::None);
        let why = why.expect_err("no `terms`");
        assert!(!why.contains("DE02"), "{why}");
    }
}
