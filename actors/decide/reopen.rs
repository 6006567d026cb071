//! Lets a late event reopen an instance that has ended, if its last state says so in `reopen`.

use syncline_model::decision::{Change, Rejection, Verdict};
use syncline_model::envelope::Body;

use super::Draft;

impl Draft<'_> {
    /// Handles a message. A reopened instance is back in its state with that state's timers; the entry actions do not run again.
    pub(super) fn reopen_and_handle(&mut self, body: &Body) -> Result<Verdict, Rejection> {
        let process = self.process;
        let ending = self.state.ending.filter(|_| self.state.compensating.is_none());
        let target = ending.and_then(|_| process.states.get(&self.state.status)?.reopen.get(body.name()));
        if let Some((name, state)) = target.and_then(|name| process.states.get_key_value(name)) {
            let ended = self.mark();
            self.change(Change::Entered { state: name.clone() });
            self.set_timers(state)?;
            match self.handle_message(body)? {
                // An outdated or repeated event is no reason to reopen.
                Verdict::Ignored => self.roll_back(ended),
                verdict => return Ok(verdict),
            }
        }
        self.handle_message(body)
    }
}
