//! The definition of a hold's form and choices: the data that people may correct, and the ways to continue.

use std::sync::Arc;

use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_model::document::Place;
use syncline_model::value::Value;

use super::{FieldKind, Hold, StateDef, Transition, Trigger};
use crate::process::field_path::FieldPath;

/// Name of the choice of a hold that declares none.
pub const TRY_AGAIN: &str = "Try again";

/// The asked value that is also the reason in the audit trail.
pub const REASON: &str = "reason";

/// An input of a form.
#[derive(Debug, Clone)]
pub struct FormField {
    /// The part of the entity's data that it sets, with `[]` for every element of a list; the name of a value that a choice asks for.
    pub path: FieldPath,
    /// Its label.
    pub label: String,
    /// The type of its value: text, a number, or true or false.
    pub kind: FieldKind,
    /// Names the element in a list, e.g. by its number. The element is `item`.
    pub of: Option<Expr>,
    /// Selects the elements of a list that are shown.
    pub filter: Option<Expr>,
    /// The values to choose from.
    pub options: OptionSource,
    /// A sentence that helps to fill it in.
    pub help: String,
    /// Makes a number an amount: its currency, which limits its decimals.
    pub currency: Option<Expr>,
    /// The highest number that it takes.
    pub max: Option<Expr>,
    /// Its position in the file.
    pub place: Place,
}

/// The values from which a person may choose.
#[derive(Debug, Clone)]
pub enum OptionSource {
    /// Any value of the input's type.
    Any,
    /// One of a fixed list.
    Listed(Vec<FormOption>),
    /// One of the values that an expression computes: a list of values, or of maps with `value` and `label`, or a map from value to label.
    Computed(Expr),
}

/// A value to choose, with its label.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FormOption {
    /// The value.
    pub value: Value,
    /// Its label.
    pub label: String,
}

/// A choice of a hold: a button and its action.
#[derive(Debug, Clone)]
pub struct HoldChoice {
    /// Its name, and the label of its button unless it has another.
    pub name: Arc<str>,
    /// That other label; empty if there is none.
    pub label: String,
    /// The condition under which a hold offers it.
    pub when: Option<Expr>,
    /// Its action.
    pub act: ChoiceAction,
    /// Values that the person must enter.
    pub asks: Vec<FormField>,
    /// The question before it is taken, if it moves money.
    pub confirm: Option<Confirmation>,
    /// True if the definition does not declare it: every hold that can be retried offers at least that.
    pub is_implied: bool,
    /// Its position in the file.
    pub place: Place,
}

/// The sentence that a person confirms before a choice is taken.
#[derive(Debug, Clone)]
pub struct Confirmation {
    /// The sentence. It may use `data`, `amount` and `system`.
    pub text: Expr,
    /// The money that moves. It may use `data`.
    pub amount: Option<Expr>,
    /// The effects that book it. `system` is that of the first.
    pub books: Vec<Arc<str>>,
}

/// A command that an entity's page offers without a hold.
#[derive(Debug, Clone)]
pub struct PageAction {
    /// Its button, command and inputs.
    pub choice: HoldChoice,
    /// The condition under which it is offered, in states that accept the command.
    pub when: Option<Expr>,
    /// The screen on which a person divides money among other entities, if it has one.
    pub allocation: Option<super::page::AllocationDef>,
}

/// A labelled value at the top of an entity's page.
#[derive(Debug, Clone)]
pub struct HeadLine {
    /// Its label.
    pub label: String,
    /// Its value.
    pub value: Expr,
    /// Its position in the file.
    pub place: Place,
}

/// The action of a choice.
#[derive(Debug, Clone)]
pub enum ChoiceAction {
    /// Writes the corrected data and takes the transitions for `retry`.
    Retry,
    /// Writes the corrected data and enters a state. In a process with rules, they get this word as the answer.
    SendOn(Arc<str>),
    /// Cancels the instance, as a cancelling message would.
    Cancel,
    /// Sends the entity a command in the person's name. The asked values are added to its data.
    Command {
        /// Its type.
        name: Arc<str>,
        /// Its data.
        input: Mapping,
    },
    /// Sends effects; the hold lasts.
    Call(Vec<Arc<str>>),
}

impl ChoiceAction {
    /// Returns true if data that the person corrected is written first.
    pub fn takes_corrections(&self) -> bool {
        matches!(self, Self::Retry | Self::SendOn(_))
    }
}

impl Hold {
    /// Returns the input that sets the part of the data at `path`.
    pub fn find_input(&self, path: &FieldPath) -> Option<&FormField> {
        self.form.iter().find(|input| input.path.covers(path))
    }

    /// Returns the expressions that are evaluated to show the hold.
    pub fn exprs(&self) -> impl Iterator<Item = &Expr> {
        [Some(&self.reason), self.missing.as_ref(), self.owner_by.as_ref(), self.cause.as_ref()]
            .into_iter()
            .flatten()
    }
}

impl StateDef {
    /// Adds the choice that every hold has if it declares none.
    pub(super) fn add_implied_choice(&mut self) {
        let can_retry = self.on.contains_key(&Trigger::Retry);
        let Some(hold) = self.hold.as_mut().filter(|hold| can_retry && hold.choices.is_empty()) else {
            return;
        };
        hold.choices.push(HoldChoice {
            name: TRY_AGAIN.into(),
            label: String::new(),
            when: None,
            act: ChoiceAction::Retry,
            asks: Vec::new(),
            confirm: None,
            is_implied: true,
            place: self.place.clone(),
        });
    }

    /// Returns the states that a person can enter by a choice.
    pub(super) fn list_chosen(&self) -> impl Iterator<Item = &Arc<str>> {
        self.hold.iter().flat_map(|hold| &hold.choices).filter_map(|choice| match &choice.act {
            ChoiceAction::SendOn(state) => Some(state),
            _ => None,
        })
    }

    /// Returns the effects that a choice sends.
    pub(super) fn list_called(&self) -> impl Iterator<Item = &Arc<str>> {
        self.hold.iter().flat_map(|hold| &hold.choices).flat_map(|choice| match &choice.act {
            ChoiceAction::Call(effects) => effects.as_slice(),
            _ => &[],
        })
    }
}

impl super::Process {
    /// Returns the action with this name.
    pub fn find_action(&self, name: &str) -> Option<&PageAction> {
        self.actions.iter().find(|action| *action.choice.name == *name)
    }

    /// Returns the choices of all holds, and all actions.
    pub fn list_choices(&self) -> impl Iterator<Item = &HoldChoice> {
        let holds = self.states.values().filter_map(|state| state.hold.as_ref());
        holds.flat_map(|hold| &hold.choices).chain(self.actions.iter().map(|action| &action.choice))
    }

    /// Returns true if a confirmation names this effect as one that books.
    pub fn is_booking(&self, effect: &str) -> bool {
        let confirmations = self.list_choices().filter_map(|choice| choice.confirm.as_ref());
        confirmations.flat_map(|confirm| &confirm.books).any(|name| **name == *effect)
    }

    /// Returns the transitions for a trigger in a state: its own, then those that apply everywhere.
    pub(crate) fn list_transitions_for<'p>(
        &'p self,
        state: &'p str,
        trigger: &'p Trigger,
    ) -> impl Iterator<Item = &'p Transition> {
        let own = self.states.get(state).and_then(|state| state.on.get(trigger));
        let all = own.into_iter().chain(self.anywhere.get(trigger)).flatten();
        all.filter(move |transition| !transition.except.iter().any(|except| **except == *state))
    }
}
