//! Handles decisions made from a notice: through a signed link with a confirmation page, or a chat button.

use std::sync::{Arc, Weak};

use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::EntityId;
use syncline_actors::notice::{AnswerCall, ButtonClick};
use syncline_actors::value::Value;
use syncline_api::{
    self as api, DecideRequest, InterventionRequest, LinkedException, MessageOutcome, OperateLinks, PROPOSED,
    Principal, Refusal,
};
use syncline_base::clock::seed;
use syncline_base::config::Role;
use syncline_base::decision_link::{LinkPurpose, LinkedDecision};
use syncline_base::deliver::{Deliver as _, Priority};
use syncline_host::NOTICE;
use syncline_ingress::ClickHandler;
use syncline_tasks::links::build_default_form;

use super::{OperationsService, parse_exception_id, to_refusal};

/// The reason in the audit trail if the person gives none.
const REASON: &str = "decided from a notice";

#[syncline_macros::async_impl]
impl OperateLinks for OperationsService {
    async fn open_link(
        &self,
        link: &str,
        visitor: Option<&Principal>,
    ) -> Result<Option<LinkedException>, Refusal> {
        let allowed = self.read_link(link)?;
        let Some(who) = self.identify_link_user(&allowed, visitor)? else { return Ok(None) };
        let exception = self.load_linked(&who, &allowed).await?;
        Ok(Some(LinkedException { who: who.0, exception }))
    }

    async fn decide_linked(
        &self,
        link: &str,
        visitor: Option<&Principal>,
        ask: DecideRequest,
    ) -> Result<MessageOutcome, Refusal> {
        let allowed = self.read_link(link)?;
        let who = self.identify_link_user(&allowed, visitor)?;
        let who = who.ok_or_else(|| Refusal::Forbidden("sign in first".to_owned()))?;
        if !allowed.choice.is_empty() && allowed.choice != ask.choice {
            return Err(Refusal::Malformed(format!("this link is only for “{}”", allowed.choice)));
        }
        self.take_linked(&who, DecideRequest { id: allowed.exception, ..ask }).await
    }
}

impl OperationsService {
    fn read_link(&self, link: &str) -> Result<LinkedDecision, Refusal> {
        let allowed = self.links.read(LinkPurpose::Link, link)?;
        self.check_not_expired(&allowed)?;
        Ok(allowed)
    }

    fn check_not_expired(&self, allowed: &LinkedDecision) -> Result<(), Refusal> {
        if allowed.is_expired(self.clock.now()) {
            return Err(Refusal::Conflict(
                "this notice is too old to decide from; open the inbox".to_owned(),
            ));
        }
        Ok(())
    }

    /// Identifies the user of a link. `None` if somebody must sign in: the link alone proves nothing, because others may read the message too.
    fn identify_link_user(
        &self,
        allowed: &LinkedDecision,
        visitor: Option<&Principal>,
    ) -> Result<Option<Principal>, Refusal> {
        let people = self.host().catalog().people();
        let person = &*allowed.person;
        let who = match visitor {
            // On an open node everybody has the same name.
            Some(visitor) if person.is_empty() || self.guard.is_open() => visitor.clone(),
            Some(visitor) if *visitor.0 == *person => visitor.clone(),
            Some(visitor)
                if people.find(&visitor.0).is_some_and(|found| people.find(person) == Some(found)) =>
            {
                visitor.clone()
            }
            Some(visitor) => {
                let why =
                    format!("this notice was for `{person}`, and you are `{}`; open the inbox", visitor.0);
                return Err(Refusal::Forbidden(why));
            }
            None => return Ok(None),
        };
        check_decider(&who)?;
        Ok(Some(who))
    }

    /// Returns a person by any of their names, with the rights of their token, or else those of the groups that `people/` lists.
    fn find_person(&self, name: &str) -> Result<Principal, Refusal> {
        let people = self.host().catalog().people();
        let person = people.find(name).ok_or_else(|| {
            Refusal::Forbidden(format!("`{name}` is not on the list of people: add the name under `people/`"))
        })?;
        if self.guard.is_open() {
            return Ok(Principal(person.to_string(), Role::Admin.into()));
        }
        let own = self.guard.find_owner(|name| people.find(name) == Some(person));
        let by_groups = || {
            let groups = people.groups(person);
            if groups.is_empty() { None } else { self.guard.find_principal(person, groups) }
        };
        own.or_else(by_groups).ok_or_else(|| {
            Refusal::Forbidden(format!(
                "`{person}` has no token, and no groups under `people/` by which they may use Syncline"
            ))
        })
    }

    /// Returns the exception of a link, with only those choices that the link and the rights allow.
    async fn load_linked(
        &self,
        who: &Principal,
        allowed: &LinkedDecision,
    ) -> Result<api::ExceptionInfo, Refusal> {
        let (id, _) = parse_exception_id(&allowed.exception)?;
        let mut entity = api::Operate::entity(self, &id).await?;
        entity.exceptions.retain(|open| open.id == allowed.exception);
        self.hide_forbidden(who, &mut entity.exceptions).await;
        let mut open = entity.exceptions.pop().ok_or_else(|| {
            Refusal::Conflict("this has been dealt with already: nothing is left to decide".to_owned())
        })?;
        let mut form = open.form.take().unwrap_or_else(|| build_default_form(&open, entity.seq));
        form.choices.retain(|choice| allowed.choice.is_empty() || choice.name == allowed.choice);
        open.form = Some(form);
        Ok(open)
    }

    /// Takes a choice of a hold, or one of the usual ones about any other exception.
    async fn take_linked(&self, who: &Principal, ask: DecideRequest) -> Result<MessageOutcome, Refusal> {
        let reason = if ask.reason.is_empty() { REASON.to_owned() } else { ask.reason.clone() };
        let (id, _) = parse_exception_id(&ask.id)?;
        let entity = api::Operate::entity(self, &id).await?;
        let open = entity.exceptions.iter().find(|open| open.id == ask.id);
        let Some(open) = open.filter(|open| open.form.is_none()) else {
            return self.take_choice(who, DecideRequest { reason, ..ask }).await;
        };
        let usual = build_default_form(open, entity.seq).choices;
        let choice = usual.iter().find(|choice| choice.name == ask.choice).ok_or_else(|| {
            Refusal::Malformed(format!("there is no choice `{}` any more", ask.choice.escape_debug()))
        })?;
        let decision = InterventionRequest { id: ask.id, reason, ..InterventionRequest::default() };
        match &*choice.does {
            "resolve" => api::Operate::resolve(self, who, decision).await,
            _ => api::Operate::retry(self, who, decision).await,
        }
    }

    /// Applies the decision of a clicked chat button, and replies in the chat.
    ///
    /// # Errors
    /// The request is not a click on one of our buttons, or no decision is possible now; the person must then click again.
    async fn take_click(&self, body: &Value) -> Result<(), Refusal> {
        let Some(rules) = self.links.buttons() else { return Ok(()) };
        let click = rules.read(body).map_err(|why| Refusal::Malformed(format!("it is no click: {why}")))?;
        if click.value.is_empty() {
            return Ok(()); // it has only opened a page
        }
        let allowed = self.links.read(LinkPurpose::Button, &click.value)?;
        let (call, text) = match self.decide_click(&click.by, &allowed).await {
            Ok(text) => (Some(&rules.answer), text),
            Err(busy @ Refusal::Busy { .. }) => return Err(busy),
            Err(refusal) => {
                tracing::info!(exception = allowed.exception, "a click decided nothing: {refusal}");
                (rules.refuse.as_ref(), refusal.to_string())
            }
        };
        match call {
            Some(call) => self.answer_click(&allowed.team, call, &click, &text).await,
            None => Ok(()),
        }
    }

    /// Applies a clicked decision, and returns a sentence that describes it.
    async fn decide_click(&self, by: &str, allowed: &LinkedDecision) -> Result<String, Refusal> {
        self.check_not_expired(allowed)?;
        let who = self.find_person(by)?;
        check_decider(&who)?;
        let LinkedDecision { exception, choice, seen, .. } = allowed.clone();
        let ask = DecideRequest { id: exception, choice, seen, ..DecideRequest::default() };
        let outcome = self.take_linked(&who, ask).await?;
        let (by, choice) = (&who.0, &allowed.choice);
        Ok(match outcome {
            MessageOutcome { problem: Some(problem), .. } => return Err(Refusal::Conflict(problem)),
            MessageOutcome { again: Some(again), .. } => {
                format!("{by} chose “{choice}”, and it is on hold again: {}", again.reason)
            }
            outcome if outcome.verdict == PROPOSED => {
                format!("{by} proposed “{choice}”: a second person must approve it")
            }
            _ => format!("{by} chose “{choice}”"),
        })
    }

    /// Makes the team's entity send the answer to a click. The call is durable before this returns.
    async fn answer_click(
        &self,
        team: &str,
        call: &AnswerCall,
        click: &ButtonClick,
        text: &str,
    ) -> Result<(), Refusal> {
        let input = match call.build_input(click, text) {
            Ok(input) => input,
            Err(error) => {
                tracing::warn!(team, "a click was not answered: `notices.decide.buttons`: {error}");
                return Ok(());
            }
        };
        let (connector, operation) = call.call.value.split_once('.').unwrap_or_default();
        let data =
            [("connector", Value::from(connector)), ("operation", Value::from(operation)), ("input", input)];
        let body = Body::Event(Event { name: "notice.answered".into(), data: Value::map(data) });
        let entity = EntityId::new(NOTICE, team).map_err(|error| Refusal::Malformed(error.to_string()))?;
        let envelope =
            Envelope::from_schedule(entity, format!("answered:{:016x}", seed()), body, self.clock.now());
        self.router.deliver(envelope, Priority::INSIDE).await.map_err(|error| to_refusal(&error))?;
        Ok(())
    }
}

fn check_decider(who: &Principal) -> Result<(), Refusal> {
    if who.1.role < Role::Operator {
        return Err(Refusal::Forbidden(format!("`{}` can view but not decide; ask an operator", who.0)));
    }
    Ok(())
}

/// Handles the clicks on chat buttons that ingress receives. Ingress must not keep the operations service alive, which uses ingress.
#[derive(Debug)]
pub struct ChatClickHandler(Weak<OperationsService>);

impl ChatClickHandler {
    pub fn new(operator: &Arc<OperationsService>) -> Self {
        Self(Arc::downgrade(operator))
    }
}

#[syncline_macros::async_impl]
impl ClickHandler for ChatClickHandler {
    fn takes(&self, source: &str) -> bool {
        let Some(operator) = self.0.upgrade() else { return false };
        operator.links.buttons().is_some_and(|buttons| buttons.source.value == source)
    }

    async fn take(&self, body: &Value) -> Result<(), Refusal> {
        match self.0.upgrade() {
            Some(operator) => operator.take_click(body).await,
            None => Err(Refusal::Busy { what: "the node is stopping".to_owned(), retry_after: 1 }),
        }
    }
}
