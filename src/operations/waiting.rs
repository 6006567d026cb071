//! Explains why a record waits. The sentences are made of its masked view, so they show nothing more.

use std::collections::BTreeSet;

use syncline_actors::id::EntityId;
use syncline_actors::process::{Process, Trigger};
use syncline_actors::rights::ActionKind;
use syncline_api::{
    ConnectorInfo, EntityInfo, Operate as _, PendingEffectInfo, Principal, Refusal, WaitExplanation,
};

use super::OperationsService;
use super::rights::Intent;

impl OperationsService {
    pub(super) async fn build_wait_explanation(
        &self,
        who: &Principal,
        id: &EntityId,
    ) -> Result<WaitExplanation, Refusal> {
        let (mut entity, state) = (self.entity(id).await?, self.load_state(id).await?);
        let process = self.require_process(id, &state)?;
        let connectors = if entity.pending.is_empty() { Vec::new() } else { self.connectors().await?.items };
        self.hide_forbidden(who, &mut entity.exceptions).await;
        let is_allowed = |name: &&str| {
            self.rights.check_rules(who, id, &state, &Intent::new(ActionKind::Decide, name, None)).is_ok()
        };
        let commands =
            list_commands(process, &entity).into_iter().filter(is_allowed).map(str::to_owned).collect();
        let reasons = list_reasons(process, &entity, &connectors);
        let EntityInfo { id, status, since, seq, exceptions, .. } = entity;
        Ok(WaitExplanation { id, status, since, seq, reasons, exceptions, commands })
    }
}

fn list_commands<'p>(process: &'p Process, entity: &EntityInfo) -> BTreeSet<&'p str> {
    // Rules can be asked in any state, like the transitions of `anywhere`.
    if process.rules.is_some() && entity.ending.is_none() {
        return process.messages.iter().filter(|(_, def)| def.is_command).map(|(name, _)| &**name).collect();
    }
    let own = process.states.get(&*entity.status).into_iter().flat_map(|state| state.on.keys());
    let triggers = own.chain(process.anywhere.keys().filter(|_| entity.ending.is_none()));
    let commands = triggers.filter_map(|trigger| match trigger {
        Trigger::Message(name) => process.messages.get(name)?.is_command.then_some(&**name),
        _ => None,
    });
    commands.collect()
}

fn list_reasons(process: &Process, entity: &EntityInfo, connectors: &[ConnectorInfo]) -> Vec<String> {
    let ending = entity.ending.iter().map(|ending| format!("It has ended: {ending}."));
    let people = entity.exceptions.iter().map(|open| {
        let team = if open.owner.is_empty() { &*process.owner.team } else { &*open.owner };
        format!("The team {team} must decide {}: {}", open.id, open.summary)
    });
    let calls = entity.pending.iter().map(|call| explain_call(call, connectors));
    let awaited = process.states.get(&*entity.status).into_iter().flat_map(|state| &state.waits_for);
    let messages = awaited.map(|name| format!("It waits for the message `{name}`."));
    let early =
        entity.waiting.iter().map(|name| format!("The message `{name}` is kept until it can be applied."));
    let timers = entity.timers.iter().map(|(name, due)| format!("The timer `{name}` is due at {due}."));
    let reasons: Vec<_> =
        ending.chain(people).chain(calls).chain(messages).chain(early).chain(timers).collect();
    if reasons.is_empty() {
        vec!["Nothing is pending: it rests until the next message.".to_owned()]
    } else {
        reasons
    }
}

fn explain_call(call: &PendingEffectInfo, connectors: &[ConnectorInfo]) -> String {
    let Some(system) = connectors.iter().find(|system| system.name == call.connector) else {
        return format!("The step `{}` has no answer yet.", call.name);
    };
    let (words, time) = system.explain_wait(call);
    let detail = system.paused_by.as_ref().filter(|_| system.paused).unwrap_or(&call.last);
    let detail = if detail.is_empty() { String::new() } else { format!(" ({detail})") };
    format!("The step `{}` waits: {} {words}{}{detail}.", call.name, system.title, time.unwrap_or_default())
}
