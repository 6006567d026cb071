//! Stores the files and large bodies of messages as blobs. Their blobs are durable before any message that refers to them is delivered.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::{HeaderValue, header};
use bytes::Bytes;
use syncline_base::deliver::DeliverError;
use syncline_formats::{BodyFormat, CONVERTED, FormatKind};
use syncline_model::builtin::blob::{Blob, BlobRef};
use syncline_model::builtin::quarantine::QuarantinedMessage;
use syncline_model::envelope::Evidence;
use syncline_model::value::Value;

use super::{IngressStep, UNTYPED, VerifiedRequest};
use crate::Ingress;

/// The reason why a message with a reference to somebody else's file is kept in quarantine.
const FOREIGN_REFERENCE: &str = "the message refers to a stored file that it did not bring; \
    ask the sender to send the file itself, or retry the message if the sender may use that file";

impl VerifiedRequest<'_> {
    /// Plans the steps of a request, and stores the blobs that they refer to.
    pub(super) async fn prepare_with_blobs(
        &self,
        body: &Bytes,
    ) -> Result<Vec<(Arc<str>, IngressStep)>, DeliverError> {
        let (steps, files) = self.receiver.turns.run(|| self.plan_without_files(body)).await;
        self.store_files(steps, &files).await
    }

    /// Plans the steps of a body that has references to `files` already, and stores the files.
    pub(crate) async fn prepare_with_files(
        &self,
        body: &Bytes,
        files: &[Blob],
    ) -> Result<Vec<(Arc<str>, IngressStep)>, DeliverError> {
        let steps = self.receiver.turns.run(|| self.plan(body)).await;
        self.store_files(steps, files).await
    }

    async fn store_files(
        &self,
        mut steps: Vec<(Arc<str>, IngressStep)>,
        files: &[Blob],
    ) -> Result<Vec<(Arc<str>, IngressStep)>, DeliverError> {
        self.hold_foreign_references(&mut steps, files);
        let mut owners = Vec::with_capacity(steps.len());
        for (_, step) in &mut steps {
            match step {
                IngressStep::Deliver(message, _) => {
                    owners.push((message.subject.region(), &mut message.evidence));
                }
                IngressStep::Keep(message) => owners.push((message.region.as_deref(), &mut message.evidence)),
                IngressStep::Ignore => {}
            }
        }
        self.ingress.store_blobs(owners, files).await?;
        Ok(steps)
    }

    /// Sends messages to quarantine that refer to other files than `files`. Otherwise a sender who knows the hash of a file could have a
    /// connector send it.
    pub(crate) fn hold_foreign_references(&self, steps: &mut [(Arc<str>, IngressStep)], files: &[Blob]) {
        let is_foreign = |blob: &BlobRef| files.iter().all(|file| file.reference.hash != blob.hash);
        for (event_type, step) in steps {
            if let IngressStep::Deliver(message, _) = &*step
                && message.body.data().is_some_and(|data| BlobRef::find_all(data).iter().any(is_foreign))
            {
                let kept = self.build_undeliverable(message.clone(), event_type, FOREIGN_REFERENCE, None);
                // With its content, the quarantine would offer the file for download.
                *step = IngressStep::Keep(QuarantinedMessage { content: Value::Null, ..kept });
            }
        }
    }

    /// Plans the steps as if the sender had sent JSON with references instead of files, so that no record has a second copy of a file.
    fn plan_without_files(&self, body: &Bytes) -> (Vec<(Arc<str>, IngressStep)>, Vec<Blob>) {
        let content_type = self.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let detached = self.format.has_blobs().then(|| self.format.detach(body, body.len(), content_type));
        let Some((mut read, files)) = detached.and_then(Result::ok).filter(|(_, files)| !files.is_empty())
        else {
            return (self.plan(body), Vec::new());
        };
        if self.format.kind == FormatKind::Blob
            && let Some(name) = self.headers.get("x-file-name")
        {
            read.value.set_path("filename", String::from_utf8_lossy(name.as_bytes()).into_owned().into());
        }
        let mut headers = self.headers.clone();
        let content_type = if self.format.is_json() { "application/json" } else { CONVERTED };
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
        let request = VerifiedRequest {
            headers: &headers,
            format: BodyFormat::json(),
            sender: self.sender.clone(),
            verified: self.verified.clone(),
            ..*self
        };
        let steps = request.plan(&read.value.to_json().into());
        self.record_oddities(steps.first().map_or(UNTYPED, |(event_type, _)| event_type), &read.oddities);
        (steps, files)
    }
}

impl Ingress {
    /// Stores `files` in the region of each message, and moves evidence of more than `http.body_max` to blobs.
    pub(crate) async fn store_blobs(
        &self,
        messages: Vec<(Option<&str>, &mut Option<Evidence>)>,
        files: &[Blob],
    ) -> Result<(), DeliverError> {
        let mut regions = BTreeSet::new();
        // The messages of a request share their evidence, which is hashed and stored once.
        let mut moved: Vec<(Option<&str>, Evidence, Evidence)> = Vec::new();
        for (region, evidence) in messages {
            if regions.insert(region) {
                for file in files {
                    self.store_blob(region, file).await?;
                }
            }
            let Some(large) = evidence.take_if(|evidence| evidence.body.0.len() > self.limits.body_max)
            else {
                continue;
            };
            let known =
                moved.iter().find(|known| known.0 == region && Arc::ptr_eq(&known.1.body.0, &large.body.0));
            *evidence = known.map(|(_, _, reference)| reference.clone());
            if evidence.is_none() {
                let (blob, reference) = Blob::from_evidence(&large);
                self.store_blob(region, &blob).await?;
                *evidence = Some(reference.clone());
                moved.push((region, large, reference));
            }
        }
        Ok(())
    }

    async fn store_blob(&self, region: Option<&str>, blob: &Blob) -> Result<(), DeliverError> {
        match self.blobs.write(region, blob).await {
            // The message is refused for the same reason, without holding up the others of its request.
            Ok(()) | Err(DeliverError::Region(_)) => Ok(()),
            // Whatever the cause, the sender has the only copy and must send it again.
            Err(error) => Err(DeliverError::Unavailable(format!("a file was not stored: {error}"))),
        }
    }
}
