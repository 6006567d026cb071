//! Calls to a sender's own addresses: for the public key of its signatures, and to confirm a subscription.

use std::fmt;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_base::telemetry::sample::sampled;

use crate::pipeline::receiver::SourceReceiver;
use crate::verify::{KeyAddress, KeyRequest};

/// Calls addresses that the file of a source allows.
#[async_trait]
pub trait SenderApi: fmt::Debug + Send + Sync + 'static {
    /// Calls the sender and returns the body of a successful answer. Takes a few seconds at most, reads a bounded answer, follows no redirect,
    /// and checks the host's certificate.
    ///
    /// # Errors
    /// Why there is no answer, without the address.
    async fn ask(&self, question: KeyRequest) -> Result<Bytes, String>;
}

impl SourceReceiver {
    /// Loads a public key of the sender, unless another request has just done so. One at a time, because strangers can ask for it too.
    pub(crate) async fn load_key(&self, sender: &dyn SenderApi, address: KeyAddress, now: i64) {
        let _one_at_a_time = self.asking.lock().await;
        let verifier = self.verifier.get();
        if verifier.has_key_result(&address, now) {
            return;
        }
        let answer = match verifier.build_key_request(&address, now) {
            Ok(question) => sender.ask(question).await,
            Err(refusal) => Err(refusal.to_string()),
        };
        if let Err(why) = &answer {
            sampled!(warn, &self.source.name, source = %self.source.name, "the sender's key cannot be fetched: {why}");
        }
        verifier.store_key_result(address, answer.as_deref().map_err(Clone::clone), now);
    }
}
