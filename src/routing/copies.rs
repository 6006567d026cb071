//! Reads what a record of master data knows of one system's copy.

use syncline_actors::decide::recall_copy;
use syncline_actors::id::EntityId;
use syncline_actors::letter::XREF;
use syncline_actors::matching::index::split_alias;
use syncline_actors::value::Value;
use syncline_base::deliver::DeliverError;

use crate::Router;

impl Router {
    /// Returns the values that a report of `sender` would replace in a record, or in the one that a cross-reference leads to. `None` if the
    /// record passes nothing on, or if a message only makes it read the system.
    pub(crate) async fn load_copy(
        &self,
        entity: &EntityId,
        sender: &str,
        is_message: bool,
    ) -> Result<Option<Value>, DeliverError> {
        let is_alias = entity.kind() == XREF;
        let kind =
            split_alias(entity.key()).filter(|_| is_alias).map_or_else(|| entity.kind(), |(_, kind, _)| kind);
        let process =
            self.host().catalog().newest(kind).filter(|process| !process.subscribers.is_empty()).cloned();
        let Some(process) = process else { return Ok(None) };
        let subscription = process.find_subscriber_of(sender).filter(|known| known.is_tracked());
        if is_message && subscription.is_some_and(|known| known.read.is_some()) {
            return Ok(None);
        }
        let mut state = self.state(entity).await?;
        if is_alias {
            let linked =
                state.as_ref().and_then(|alias| EntityId::parse(alias.field("entity")?.as_text()?).ok());
            let Some(linked) = linked else { return Ok(None) };
            state = self.state(&linked).await?;
        }
        Ok(state.and_then(|state| match subscription {
            Some(known) => recall_copy(&state, &known.system).map(|copy| copy.fields),
            None => Some(state.fields),
        }))
    }
}
