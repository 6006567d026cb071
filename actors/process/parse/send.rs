//! Parses messages to other entities: `send: {to: …, event: …}`.

use std::sync::Arc;

use syncline_expr::{Names, reading};
use syncline_model::builtin::letter::ENTITY;
use syncline_model::document::{Fields, Item, Spanned};

use super::ProcessParser;
use crate::process::{LetterContent, SendDef, SendTarget};

/// The correct form, shown as the fix for a mistake.
const FORM: &str =
    "write `send: {to: {process: customer, key: \"order.account_id\"}, event: customer.wanted}`";

/// The operation name of a forwarded message.
const FORWARD: &str = "forward";

/// Returns the connector and operation names of a message to another entity.
pub(super) fn call_names(send: Option<&SendDef>) -> (Arc<str>, Arc<str>) {
    let operation = match send.map(|send| &send.message) {
        Some(LetterContent::Named { name, .. }) => name.clone(),
        Some(LetterContent::Forward(_)) => FORWARD.into(),
        None => "".into(), // already reported
    };
    (ENTITY.into(), operation)
}

impl ProcessParser {
    /// Rejects an effect that has both `call` and `send`.
    pub(super) fn reject_call(fields: &Fields<'_>, call: Option<Spanned<String>>) {
        if let Some(call) = call {
            let message = "the effect calls a system and sends to an entity";
            call.refuse(fields.item().reader(), message, "delete `call` or `send`, or make it two effects");
        }
    }

    /// Parses `send`. `names` are those that its receiver may be made of, with `item` if there is one message for each element of a
    /// list.
    pub(super) fn parse_send(&self, item: &Item<'_>, names: &Names) -> Option<SendDef> {
        let mut fields = item.fields()?;
        let to = fields.require("to").and_then(|to| Self::parse_target(&to, names));
        let event = fields.optional_text("event").map(|name| (name.value, false));
        let command = fields.optional_text("command").map(|name| (name.value, true));
        let forward = fields.optional("forward").map(|item| reading::compile_expr(&item, &self.names));
        let said = [event.is_some(), command.is_some(), forward.is_some()];
        match said.iter().filter(|said| **said).count() {
            0 => fields.item().refuse("it sends nothing", FORM),
            1 => {}
            _ => fields.item().refuse("it sends more than one message", FORM),
        }
        fields.finish();
        let named =
            |(name, is_command): (String, bool)| LetterContent::Named { name: name.into(), is_command };
        let message = event.or(command).map(named).or_else(|| forward.flatten().map(LetterContent::Forward));
        Some(SendDef { to: to?, message: message?, place: item.place().clone() })
    }

    fn parse_target(item: &Item<'_>, names: &Names) -> Option<SendTarget> {
        let mut fields = item.fields()?;
        if let Some(id) = fields.optional("entity") {
            let id = reading::compile_expr(&id, names);
            fields.finish();
            return id.map(SendTarget::Id);
        }
        let process = fields.text("process");
        let key = fields.require("key").and_then(|key| reading::compile_expr(&key, names));
        fields.finish();
        Some(SendTarget::Key { process: process?.value.into(), key: key? })
    }
}
