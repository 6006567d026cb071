//! Signed links and buttons that let the recipients of a notice decide about an exception.

use std::sync::Arc;

use secrecy::SecretString;
use syncline_actors::notice::{ButtonRules, DecisionRules, NoticeChoice, NoticeDecision, Notices};
use syncline_actors::time::Timestamp;
use syncline_api::{DecisionChoice, DecisionForm, ExceptionInfo, Refusal};
use syncline_base::decision_link::{LinkPurpose, LinkedDecision};
use syncline_base::secret;
use syncline_base::secret::renew::{Renewable, Renewal};

use crate::Error;

/// The setting that names the key, for messages.
const KEY: &str = "notices.decide.key";

/// Signs links and buttons, and checks them. Does nothing if the integration has none, or if its key is not set.
#[derive(Debug, Clone, Default)]
pub struct DecisionLinks(Option<Arc<DecisionLinkSettings>>);

#[derive(Debug)]
struct DecisionLinkSettings {
    decide: DecisionRules,
    /// The address of the console.
    page: String,
    key: Renewable<SecretString>,
}

/// The recipient of a notice.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NoticeRecipient<'r> {
    pub(crate) team: &'r str,
    /// The person, if it goes to a single one; else empty.
    pub(crate) person: &'r str,
}

impl DecisionLinks {
    /// Reads the key. Returns the renewal for a key in a file, too.
    ///
    /// # Errors
    /// If the key can be guessed.
    pub fn open(
        notices: Option<&Notices>,
        lookup: &secret::SecretLookup,
    ) -> Result<(Self, Option<Renewal>), Error> {
        let Some((notices, decide)) = notices.and_then(|all| Some((all, all.decide.clone()?))) else {
            return Ok((Self::default(), None));
        };
        let reference = decide.key.value.clone();
        let key = read_key(&reference, lookup).map_err(|why| Error::Setting { key: KEY, why })?;
        let Some(key) = key else {
            tracing::info!(key = reference, "nobody can decide from notices: their key is not set");
            return Ok((Self::default(), None));
        };
        let rules =
            DecisionLinkSettings { decide, page: notices.console_url().to_owned(), key: Renewable::new(key) };
        let (rules, files, lookup) = (Arc::new(rules), secret::files([&*reference]), lookup.clone());
        let renewal = Renewal::new(KEY, files, &rules, move |rules| {
            let key = read_key(&reference, &lookup)?;
            rules.key.replace(key.ok_or_else(|| format!("`{reference}` is empty"))?);
            Ok(())
        });
        Ok((Self(Some(rules)), Some(renewal)))
    }

    /// Returns true if notices offer decisions.
    pub(crate) fn is_enabled(&self) -> bool {
        self.0.is_some()
    }

    /// Returns the settings for buttons and their clicks, if there are buttons.
    pub fn buttons(&self) -> Option<&ButtonRules> {
        self.0.as_ref()?.decide.buttons.as_ref()
    }

    /// Returns the address of a page of the console.
    pub(crate) fn page_url(&self, path: &str) -> String {
        format!("{}{path}", self.0.as_ref().map_or("", |rules| &*rules.page))
    }

    /// Builds the decision that a notice offers for an exception. `seen` is the newest record of its entity.
    pub(crate) fn offer(
        &self,
        exception: &ExceptionInfo,
        seen: u64,
        reader: NoticeRecipient<'_>,
        now: Timestamp,
    ) -> Option<NoticeDecision> {
        let rules = self.0.as_ref()?;
        let key = rules.key.get();
        let sign = |purpose: LinkPurpose, choice: &str| {
            let decision = LinkedDecision {
                exception: exception.id.clone(),
                choice: choice.to_owned(),
                seen,
                team: reader.team.to_owned(),
                person: reader.person.to_owned(),
                until: now.plus(rules.decide.within).0,
            };
            decision.sign(purpose, &key)
        };
        let link = |choice: &str| format!("{}/decide/{}", rules.page, sign(LinkPurpose::Link, choice));
        let form = exception.form.clone().unwrap_or_else(|| build_default_form(exception, seen));
        let choice = |choice: &DecisionChoice| {
            let is_button = rules.decide.buttons.is_some() && !needs_input(&form, choice);
            let button = is_button.then(|| sign(LinkPurpose::Button, &choice.name));
            NoticeChoice { name: choice.name.clone(), url: link(&choice.name), button }
        };
        Some(NoticeDecision { url: link(""), choices: form.choices.iter().map(choice).collect() })
    }

    /// Verifies and decodes a text that was signed for `purpose`. Does not check its expiry.
    ///
    /// # Errors
    /// [`Refusal::Malformed`] if it was not signed here.
    pub fn read(&self, purpose: LinkPurpose, text: &str) -> Result<LinkedDecision, Refusal> {
        let rules = self.0.as_ref().ok_or_else(|| {
            Refusal::NotFound("this node offers no decisions in notices; open the inbox".to_owned())
        })?;
        LinkedDecision::read(purpose, &rules.key.get(), text).ok_or_else(|| {
            Refusal::Malformed("this link is not complete, or not from here; open the inbox".to_owned())
        })
    }
}

/// Returns the key, or `None` if it is not set.
fn read_key(reference: &str, lookup: &secret::SecretLookup) -> Result<Option<SecretString>, String> {
    let Some(key) = lookup(reference).filter(|key| !key.trim().is_empty()) else { return Ok(None) };
    if secret::is_guessable(key.trim()) {
        return Err(format!("the key in `{reference}` can be guessed; make one with `openssl rand -hex 32`"));
    }
    Ok(Some(key.into()))
}

/// Builds the form for an exception that declares no choices: its text, and `retry` or `resolve`.
pub fn build_default_form(exception: &ExceptionInfo, seen: u64) -> DecisionForm {
    let usual: &[(&str, &str)] = match &*exception.class {
        "conflict" => &[("Take the new value", "retry"), ("Keep the current value", "resolve")],
        "late" => &[("Mark as done", "resolve")],
        _ => &[("Try again", "retry")],
    };
    let choices = usual.iter().filter(|(_, does)| !exception.forbidden.contains_key(*does));
    let choices = choices.map(|(name, does)| DecisionChoice {
        name: (*name).to_owned(),
        does: (*does).to_owned(),
        ..DecisionChoice::default()
    });
    DecisionForm { seen, choices: choices.collect(), ..DecisionForm::default() }
}

/// Returns true if a choice needs more than a click: it moves money, asks for input, or continues with data that is missing.
fn needs_input(form: &DecisionForm, choice: &DecisionChoice) -> bool {
    let mut items = form.fields.iter().flat_map(|field| &field.items);
    choice.confirms
        || !choice.asks.is_empty()
        || (choice.corrects && items.any(|item| item.value.get() == "null"))
}

#[cfg(test)]
mod tests {
    use syncline_actors::value::Value;
    use syncline_api::{InputField, InputItem, to_raw_json};

    use super::*;

    #[test]
    fn a_click_is_enough_only_where_nothing_is_missing() {
        let form = |value: Value| {
            let item = InputItem {
                path: "tax".into(),
                of: String::new(),
                value: to_raw_json(&value),
                masked: false,
            };
            let fields = vec![InputField { items: vec![item], ..InputField::default() }];
            DecisionForm { fields, ..DecisionForm::default() }
        };
        let save = DecisionChoice { corrects: true, ..DecisionChoice::default() };
        let cancel = DecisionChoice { asks: vec![InputField::default()], ..DecisionChoice::default() };
        assert!(needs_input(&form(Value::Null), &save) && !needs_input(&form(Value::from("P0")), &save));
        assert!(needs_input(&form(Value::from("P0")), &cancel));
        assert!(needs_input(
            &form(Value::Null),
            &DecisionChoice { confirms: true, ..DecisionChoice::default() }
        ));
        assert!(!needs_input(&form(Value::Null), &DecisionChoice::default()), "it corrects nothing");
    }
}
