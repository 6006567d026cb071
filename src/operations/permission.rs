//! Explains a caller's permissions, and hides forbidden choices from pages.

use std::collections::BTreeMap;

use syncline_actors::approval::APPROVAL;
use syncline_actors::decision::ExceptionClass;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::rights::ActionKind;
use syncline_api::{self as api, Principal, Refusal};
use syncline_base::config::Role;
use syncline_base::guard::require_role;

use super::rights::{CANCEL, Intent, find_lowest_role, name_choice};
use super::{OperationsService, parse_exception_id, query_checks};

impl OperationsService {
    pub(super) async fn explain_permission(
        &self,
        who: &Principal,
        ask: &api::PermissionRequest,
    ) -> Result<api::Permission, Refusal> {
        let Some(kind) = ActionKind::find(&ask.action) else {
            let known: Vec<&str> = ActionKind::ALL.iter().map(|(word, _)| *word).collect();
            let why = format!("there is no action `{}`; there are: {}", ask.action, known.join(", "));
            return Err(Refusal::Malformed(why));
        };
        let proposes = who.1.role == Role::Agent
            && matches!(
                kind,
                ActionKind::Correct | ActionKind::Decide | ActionKind::Retry | ActionKind::Resolve
            );
        if !proposes && let Err(problem) = require_role(who.clone(), find_lowest_role(kind)) {
            return Ok(api::Permission { allowed: false, why: problem.detail().to_owned() });
        }
        let mut second = None;
        let checked = match parse_subject(&ask.on) {
            None if kind == ActionKind::See => {
                query_checks::check_process(&ask.on, self.host().catalog())?;
                self.limit_to(Some(who)).map_or(Ok(()), |limited| limited.check_sees_process(&ask.on))
            }
            None => {
                let what = if ask.what.is_empty() { &ask.on } else { &ask.what };
                if kind == ActionKind::Pause {
                    let asked = self.rights.find_second_person_for_pause(who, what);
                    second = asked.first().map(|asked| asked.rule.clone());
                }
                self.rights.check(who, kind, what)
            }
            Some((entity, exception)) => {
                let state = self.load_state(&entity).await?;
                let process = self.host().catalog().find_governing(entity.kind(), state.version);
                let what = name_choice(process.map(|process| &**process), &state, &ask.what);
                let intent = Intent::new(kind, what, exception);
                let asked = self.rights.find_second_person(who, &entity, &state, &intent);
                second = asked.first().map(|asked| asked.rule.clone());
                match (self.rights.check_rules(who, &entity, &state, &intent), self.limit_to(Some(who))) {
                    (Ok(()), Some(limited)) if !limited.sees_state(&entity, &state).await? => Err(
                        Refusal::Forbidden(format!("{entity} is about records that `{}` may not see", who.0)),
                    ),
                    (checked, _) => checked,
                }
            }
        };
        if let (Ok(()), Some(rule)) = (&checked, second) {
            let why = format!("when a second person approves it, as rule “{rule}” asks");
            return Ok(api::Permission { allowed: true, why });
        }
        match checked {
            Ok(()) if proposes => {
                Ok(api::Permission { allowed: true, why: "when a person approves its proposal".to_owned() })
            }
            Ok(()) if self.rights.is_empty() => Ok(api::Permission {
                allowed: true,
                why: "there are no rules, and the role is enough".to_owned(),
            }),
            Ok(()) => Ok(api::Permission { allowed: true, why: "no rule forbids it".to_owned() }),
            Err(Refusal::Forbidden(why)) => Ok(api::Permission { allowed: false, why }),
            Err(refusal) => Err(refusal),
        }
    }

    /// Checks that `who` may snooze an exception. That hides it from everybody, so it takes the right to settle it: by one of its choices, or
    /// by a retry if it has none.
    pub(super) fn check_snooze(
        &self,
        who: &Principal,
        entity: &EntityId,
        state: &State,
        exception: u64,
    ) -> Result<(), Refusal> {
        if entity.kind() == APPROVAL {
            return Err(Refusal::Conflict(
                "a proposed change would expire unseen; decide or withdraw it".to_owned(),
            ));
        }
        let check = |kind, what: &str| {
            self.rights.check_rules(who, entity, state, &Intent::new(kind, what, Some(exception)))
        };
        let process =
            self.host().catalog().find_governing(entity.kind(), state.version).map(|process| &**process);
        let is_hold = state.exceptions.get(&exception).is_some_and(|open| open.class == ExceptionClass::Hold);
        let hold =
            process.filter(|_| is_hold).and_then(|process| process.states.get(&*state.status)?.hold.as_ref());
        let choices = hold.into_iter().flat_map(|hold| &hold.choices);
        let answers =
            choices.map(|choice| check(ActionKind::Decide, name_choice(process, state, &choice.name)));
        answers.reduce(Result::or).unwrap_or_else(|| check(ActionKind::Retry, ""))
    }

    /// Removes the choices that `who` may not take, and notes the reasons in [`api::ExceptionInfo::forbidden`]. An exception whose entity cannot
    /// be read now is left as it is: whatever is tried is checked again.
    pub(super) async fn hide_forbidden(&self, who: &Principal, exceptions: &mut [api::ExceptionInfo]) {
        if self.rights.is_empty() {
            return;
        }
        for open in exceptions {
            let Ok((entity, number)) = parse_exception_id(&open.id) else { continue };
            let Ok(state) = self.load_state(&entity).await else { continue };
            let process = self.host().catalog().find_governing(entity.kind(), state.version);
            let process = process.map(|process| &**process);
            let forbid = |kind: ActionKind, what: &str| {
                let intent = Intent::new(kind, what, Some(number));
                self.rights
                    .check_rules(who, &entity, &state, &intent)
                    .err()
                    .map(|refusal| refusal.to_string())
            };
            let mut forbidden: BTreeMap<_, _> = [ActionKind::Retry, ActionKind::Resolve]
                .into_iter()
                .filter_map(|kind| Some((kind.word().to_owned(), forbid(kind, "")?)))
                .collect();
            if let Some(choices) = &mut open.choices {
                choices.to.retain(|state| forbid(ActionKind::Resolve, state).is_none());
                choices.cancel = choices.cancel && forbid(ActionKind::Resolve, CANCEL).is_none();
            }
            let mut why = None;
            if let Some(form) = &mut open.form {
                form.choices.retain(|choice| {
                    let found = forbid(ActionKind::Decide, name_choice(process, &state, &choice.name));
                    let is_allowed = found.is_none();
                    why = found.or_else(|| why.take());
                    is_allowed
                });
                why = why.filter(|_| form.choices.is_empty());
            } else {
                why = forbid(ActionKind::Decide, "");
            }
            forbidden.extend(why.map(|why| (ActionKind::Decide.word().to_owned(), why)));
            open.forbidden = forbidden;
        }
    }
}

/// Reads an exception or an entity; `None` for anything else, e.g. a connector.
fn parse_subject(text: &str) -> Option<(EntityId, Option<u64>)> {
    match parse_exception_id(text) {
        Ok((entity, number)) => Some((entity, Some(number))),
        Err(_) => Some((EntityId::parse(text).ok()?, None)),
    }
}
