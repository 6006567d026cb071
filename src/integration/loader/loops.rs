//! Finds processes that answer each other's messages without end.

use std::collections::{BTreeMap, BTreeSet};

use syncline_actors::process::{Catalog, LetterContent, Process, SendTarget, Transition, Trigger};
use syncline_model::document::{Place, Problem};

use super::Loader;

/// A message type of a process.
type ProcessMessage<'c> = (&'c str, &'c str);

/// For each message, those that are sent whenever it is received, and where that is written.
type ReplyGraph<'c> = BTreeMap<ProcessMessage<'c>, Vec<(ProcessMessage<'c>, &'c Place)>>;

impl Loader<'_> {
    /// Warns of messages that cause themselves again, through any number of processes, if no guard and no change of state ever ends that.
    pub(super) fn check_loops(&self, catalog: &Catalog) {
        let mut replies = ReplyGraph::new();
        catalog.iter().for_each(|process| add_replies(process, &mut replies));
        let mut reported = BTreeSet::new();
        for (received, answers) in &replies {
            for (answer, place) in answers {
                let caused = list_caused(&replies, *answer);
                if !caused.contains(received) || !reported.insert(*received) {
                    continue;
                }
                reported.extend(caused);
                let ((process, message), (other, answer)) = (received, answer);
                let message = format!(
                    "`{message}` of `{process}` causes `{answer}` of `{other}`, which causes `{message}` again, without end"
                );
                let fix = "add `when:` to one of the transitions, or let it lead to another state";
                self.reader.note(Problem::warning((*place).clone(), "effects.send", message).fix(fix));
            }
        }
    }
}

/// Adds to the graph the messages that a process always sends in reply to a message: from transitions without a guard that stay in their state.
fn add_replies<'c>(process: &'c Process, replies: &mut ReplyGraph<'c>) {
    let of_states = process.states.iter().flat_map(|(name, state)| {
        state.on.iter().map(move |(trigger, ways)| (trigger, ways, Some((name, state))))
    });
    let anywhere = process.anywhere.iter().map(|(trigger, ways)| (trigger, ways, None));
    for (trigger, ways, state) in of_states.chain(anywhere) {
        let (Trigger::Message(message), Some(way)) = (trigger, ways.first()) else { continue };
        let is_same = way.to.is_none() || way.to.as_ref() == state.map(|(name, _)| name);
        if !is_same || !is_unconditional(way) {
            continue;
        }
        // Entering a state again repeats its calls.
        let entered = state.filter(|_| way.to.is_some()).into_iter().flat_map(|(_, state)| &state.call);
        for effect in way.call.iter().chain(entered) {
            let send = process.effects.get(effect).and_then(|def| def.send.as_ref());
            let Some(send) = send else { continue };
            if let (SendTarget::Key { process: to, .. }, LetterContent::Named { name, .. }) =
                (&send.to, &send.message)
            {
                let answers = replies.entry((&process.name, message)).or_default();
                answers.push(((to, name), &send.place));
            }
        }
    }
}

fn is_unconditional(way: &Transition) -> bool {
    way.when.is_none() && way.second_person.is_none() && way.undo.is_none()
}

/// Returns a message, and all that it causes.
fn list_caused<'c>(replies: &ReplyGraph<'c>, message: ProcessMessage<'c>) -> BTreeSet<ProcessMessage<'c>> {
    let (mut caused, mut left) = (BTreeSet::from([message]), vec![message]);
    while let Some(next) = left.pop() {
        let answers = replies.get(&next).into_iter().flatten().map(|(answer, _)| *answer);
        left.extend(answers.filter(|answer| caused.insert(*answer)).collect::<Vec<_>>());
    }
    caused
}

#[cfg(test)]
mod tests {
    use super::super::tests::problems;

    const PING: &str = r##"
process: ping
version: 1
owner: {team: commerce, escalate: "#commerce"}
initial: new
messages:
  start: {is: event, starts: true}
  ball: {is: event, starts: true}
effects:
  answer: {send: {to: {process: pong, key: entity.key}, event: ball}}
states:
  new:
    on:
      start: {to: playing}
      ball: {to: playing}
  playing:
    waits_for: [ball]
    on:
      ball: {call: [answer]}
  over: {end: completed}
anywhere:
  start: {when: "false", to: over}
milestones:
  over: {reached_in: [over], within: 1d}
"##;

    #[test]
    fn two_processes_that_answer_each_other_for_ever_are_told() {
        let told = |ping: &str| {
            problems(|files| {
                files.insert("processes/ping.yaml".to_owned(), ping.to_owned());
                let pong =
                    PING.replace("ping", "x").replace("pong", "ping").replace("process: x", "process: pong");
                files.insert("processes/pong.yaml".to_owned(), pong);
            })
        };
        let endless = "`ball` of `ping` causes `ball` of `pong`, which causes `ball` again, without end";
        let found = told(PING);
        assert_eq!(found.matches("without end").count(), 1, "{found}");
        assert!(found.contains(endless), "{found}");
        for ends in ["ball: {when: \"false\", call: [answer]}", "ball: {call: [answer], to: over}"] {
            let found = told(&PING.replace("ball: {call: [answer]}", ends));
            assert!(!found.contains("without end"), "{found}");
        }
    }
}
