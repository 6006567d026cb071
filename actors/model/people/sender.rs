//! Sender names, as in [`Envelope::source`](crate::envelope::Envelope::source): which system a message comes from, and which person entered
//! its data, if any.
//!
//! | source | sent by |
//! | --- | --- |
//! | `crm` | the system itself: a signed webhook, or a record that was polled |
//! | `crm:anna` | Anna, who uploaded a file with rows of `crm` |
//! | `api:anna` | Anna, by a command |
//! | `event:shop` | somebody with a token, as an event, under a name of their choice |
//!
//! One rule covers every entry point: a name with a colon means that the message was sent with a token, so its data counts as entered by a person.
//! Systems have no colon in their names. The name stays with the message while it waits in quarantine, in an entity or in a
//! cross-reference. So nobody can pose as a system to avoid the approval of a second person.

/// The prefix of senders of commands.
pub const API: &str = "api";

/// The prefix of senders of events. They choose the name after the colon, so it identifies nobody.
pub const EVENT: &str = "event";

/// Returns the name under which `person` sends a message. `prefix` is [`API`], or the source whose file they upload.
pub fn name(prefix: &str, person: &str) -> String {
    format!("{prefix}:{person}")
}

/// Returns true if the message was sent with a token, so that its data count as a person's input.
pub fn is_person(source: &str) -> bool {
    source.contains(':')
}

/// Returns the name of the token that the message was sent with. `None` for systems, and for events.
pub fn token(source: &str) -> Option<&str> {
    source.split_once(':').filter(|(prefix, _)| *prefix != EVENT).map(|(_, token)| token)
}

/// Returns the system on whose behalf a message is sent. That system owns fields, counts revisions and scopes message ids, so a row is the same no
/// matter who uploads it. Commands and events are attributed only to their sender.
pub fn system(source: &str) -> &str {
    match source.split_once(':') {
        None | Some((API | EVENT, _)) => source,
        Some((system, _)) => system,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_colon_means_that_a_person_has_sent_it() {
        for (source, of_person, whose, speaks_for) in [
            ("crm", false, None, "crm"),
            (&*name("crm", "anna"), true, Some("anna"), "crm"),
            (&*name(API, "anna:ci"), true, Some("anna:ci"), "api:anna:ci"),
            ("event:anna", true, None, "event:anna"),
            ("event:https://shop.example", true, None, "event:https://shop.example"),
        ] {
            assert_eq!((is_person(source), token(source), system(source)), (of_person, whose, speaks_for));
        }
    }
}
