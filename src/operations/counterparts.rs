//! Compares a record with its documents in other systems. No system is called: their side is what they last confirmed.

use syncline_actors::decide::{DocumentCall, ViewedEntity};
use syncline_actors::decision::Effect;
use syncline_actors::money::MoneyAmount;
use syncline_actors::value::Value;
use syncline_api::{Agreement, Counterpart, SystemRecord};

use super::document::to_text;
use super::systems::{SuccessfulCall, SystemCatalog};

/// Lists the documents of `page.systems`: those that `calls` wrote, then those that are not written yet. On the record's own page, the
/// systems that receive its updates follow.
pub(super) fn list_counterparts(
    systems: &SystemCatalog,
    viewed: ViewedEntity<'_>,
    calls: &[DocumentCall],
    is_own: bool,
) -> Vec<Counterpart> {
    let mut rows = Vec::<Counterpart>::new();
    for row in calls.iter().filter_map(|call| describe_written(systems, viewed, call)) {
        let SystemRecord { system, record, number, .. } = &row.record;
        rows.retain(|known| {
            (&known.record.system, &known.record.record, &known.record.number) != (system, record, number)
        });
        rows.push(row);
    }
    let pending = viewed.state.pending.values().map(|effect| (effect, Agreement::Pending));
    for (effect, agreement) in
        pending.chain(viewed.state.parked.values().map(|effect| (effect, Agreement::Failed)))
    {
        let described = describe(systems, viewed, effect, &Value::Null);
        rows.extend(described.map(|(record, _)| Counterpart {
            record: SystemRecord { status: None, ..record },
            agreement,
            at: String::new(),
        }));
    }
    if is_own {
        rows.extend(systems.list_subscribers(viewed.process, viewed.state).map(to_subscriber_row));
    }
    rows
}

fn describe_written(
    systems: &SystemCatalog,
    viewed: ViewedEntity<'_>,
    call: &DocumentCall,
) -> Option<Counterpart> {
    let (mut record, mut agreement) = describe(systems, viewed, &call.effect, &call.result)?;
    if call.is_undone {
        (record.status, agreement) = (Some("cancelled".to_owned()), Agreement::NotCompared);
    } else if call.is_by_hand {
        agreement = Agreement::ByHand;
    }
    Some(Counterpart { record, agreement, at: call.at.to_string() })
}

fn describe(
    systems: &SystemCatalog,
    viewed: ViewedEntity<'_>,
    effect: &Effect,
    result: &Value,
) -> Option<(SystemRecord, Agreement)> {
    let (name, input) = (&*effect.name, &effect.input);
    let (row, def) = (viewed.process.page.as_ref()?.systems.get(name)?, viewed.process.effects.get(name)?);
    let exprs = [&row.number, &row.amount, &row.ours, &row.status].map(Option::as_ref);
    let [number, amount, ours, status] = viewed.compute_for_call(exprs, input, result);
    let amount = MoneyAmount::from_value(&amount);
    let agreement = match amount.as_ref().zip(MoneyAmount::from_value(&ours)) {
        Some((theirs, ours)) if *theirs == ours => Agreement::Agrees,
        Some((_, ours)) => Agreement::Differs(ours),
        None => Agreement::NotCompared,
    };
    let known = systems
        .describe(&SuccessfulCall { name, def, input, result, is_undone: false }, viewed.state)
        .unwrap_or_default();
    let record = SystemRecord {
        system: systems.find_title(&effect.connector)?,
        record: row.label.clone(),
        number: to_text(&number).unwrap_or(known.number),
        value: amount.map(|amount| amount.to_string()),
        status: to_text(&status),
        link: known.link,
    };
    Some((record, agreement))
}

fn to_subscriber_row(mut record: SystemRecord) -> Counterpart {
    let agreement = match record.status.take().as_deref() {
        Some("in_sync") => Agreement::Agrees,
        Some("failed") => Agreement::Failed,
        _ => Agreement::Pending,
    };
    Counterpart { record, agreement, at: String::new() }
}
