//! Turns the requests in the intake into messages. They take the path of any webhook, with the time of their arrival.
//!
//! Their sender has its acknowledgement and will not repeat them. So whatever a webhook would be refused for ends in quarantine here.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures::FutureExt as _;
use syncline_base::deliver::{DeliverError, Priority};
use syncline_intake::{IntakeReader, IntakeStep};
use syncline_model::id::EntityId;

use super::intake::is_temporary;
use super::kept::{self, KeptRequest};
use crate::Ingress;
use crate::pipeline::{IngressStep, IntakeStage, VerifiedRequest};
use crate::verify::Verification;

const PANICKED: &str = "the program failed while it read the request; report this as a bug";

/// A request of a served source.
struct BacklogRequest {
    ingress: Arc<Ingress>,
    source: Arc<str>,
    kept: KeptRequest,
}

/// One message of a request.
struct BacklogMessage {
    request: Arc<BacklogRequest>,
    entity: Option<EntityId>,
    event_type: Arc<str>,
    step: IngressStep,
}

/// A request whose messages are found only while it is stored, such as an archive or a bank statement.
struct BacklogFile(Arc<BacklogRequest>);

#[async_trait]
impl IntakeReader for Ingress {
    async fn plan(
        self: Arc<Self>,
        source: &Arc<str>,
        bytes: Bytes,
    ) -> Result<Vec<Box<dyn IntakeStep>>, String> {
        if !self.receivers.contains_key(source) {
            return Err("this node does not serve the source: bring back its file and its secret".to_owned());
        }
        let kept = kept::decode(&bytes).ok_or("a later release has stored them: upgrade this node")?;
        let request = Arc::new(BacklogRequest { ingress: self, source: source.clone(), kept });
        let (verified, body) = (request.to_verified(), &request.kept.body);
        let mut steps = Vec::<Box<dyn IntakeStep>>::new();
        if verified.is_plain(body)
            && let Ok(Ok(planned)) = AssertUnwindSafe(verified.prepare(body)).catch_unwind().await
        {
            for (event_type, step) in planned {
                let entity = match &step {
                    IngressStep::Deliver(message, _) => Some(message.subject.clone()),
                    IngressStep::Keep(message) => message.entity().ok(),
                    IngressStep::Ignore => {
                        verified.count_ignored(&event_type);
                        continue;
                    }
                };
                steps.push(Box::new(BacklogMessage { request: request.clone(), entity, event_type, step }));
            }
        } else {
            steps.push(Box::new(BacklogFile(request.clone())));
        }
        Ok(steps)
    }
}

impl BacklogRequest {
    fn to_verified(&self) -> VerifiedRequest<'_> {
        let receiver = &self.ingress.receivers[&self.source];
        VerifiedRequest {
            ingress: &self.ingress,
            receiver,
            sender: self.source.clone(),
            headers: &self.kept.headers,
            format: &receiver.source.preset.format,
            verified: Verification { key_id: self.kept.key_id.clone(), timestamp: None },
            now: self.kept.at,
            priority: Priority::Outside(receiver.source.class),
            by: None,
            stage: IntakeStage::Queued,
        }
    }

    /// Keeps the whole request in the quarantine of its source's region, in which the intake had it too.
    async fn quarantine(&self, why: &str) -> Result<(), DeliverError> {
        let request = self.to_verified();
        for (event_type, step) in request.prepare_undecoded(&self.kept.body, why).await? {
            request.store_message(event_type, step, None).await?;
        }
        Ok(())
    }
}

#[async_trait]
impl IntakeStep for BacklogMessage {
    fn entity(&self) -> Option<&EntityId> {
        self.entity.as_ref()
    }

    async fn deliver(&self) -> Result<(), DeliverError> {
        let request = self.request.to_verified();
        match request.store_message(self.event_type.clone(), self.step.clone(), None).await {
            Err(error) if !error.is_transient() => {
                Box::pin(self.request.quarantine(&error.to_string())).await
            }
            stored => stored.map(drop),
        }
    }
}

#[async_trait]
impl IntakeStep for BacklogFile {
    fn entity(&self) -> Option<&EntityId> {
        None
    }

    async fn deliver(&self) -> Result<(), DeliverError> {
        let request = self.0.to_verified();
        match AssertUnwindSafe(request.store_whole(&self.0.kept.body)).catch_unwind().await.ok() {
            Some(Ok(())) => Ok(()),
            Some(Err(problem)) if is_temporary(&problem) => {
                Err(DeliverError::Unavailable(problem.detail().to_owned()))
            }
            Some(Err(problem)) => self.0.quarantine(problem.detail()).await,
            None => self.0.quarantine(PANICKED).await,
        }
    }
}
