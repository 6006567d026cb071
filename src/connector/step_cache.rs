//! Keeps the answers of a step that reads what rarely changes, such as a tax or an account.

use std::num::NonZeroUsize;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use lru::LruCache;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

/// Maximum number of one step's answers, and the maximum size in bytes of each with its input.
const ANSWERS_MAX: NonZeroUsize = NonZeroUsize::new(256).expect("it is not zero");
const SIZE_MAX: usize = 32 << 10;

/// The answers of one step, by its input as JSON. They are in memory, and end with the deployment.
#[derive(Debug)]
pub struct StepCache {
    lifetime: Duration,
    answers: Mutex<LruCache<String, (Timestamp, Value)>>,
}

impl StepCache {
    pub(crate) fn new(lifetime: Duration) -> Self {
        Self { lifetime, answers: Mutex::new(LruCache::sparse(ANSWERS_MAX)) }
    }

    fn lock(&self) -> MutexGuard<'_, LruCache<String, (Timestamp, Value)>> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn get(&self, input: &str, now: Timestamp) -> Option<Value> {
        let mut answers = self.lock();
        answers.get(input).filter(|(at, _)| now.since(*at) < self.lifetime).map(|(_, answer)| answer.clone())
    }

    pub(crate) fn insert(&self, input: String, answer: Value, at: Timestamp) {
        if input.len() + answer.to_json().len() <= SIZE_MAX {
            self.lock().put(input, (at, answer));
        }
    }

    pub(crate) fn clear(&self) {
        self.lock().clear();
    }

    pub(crate) fn remove(&self, input: &str) {
        self.lock().pop(input);
    }
}
