//! Messages that we read ourselves: items of a polled page and rows of an uploaded file. From the schema gate on they take the same path
//! as a webhook. They are authentic because we fetched them, or because an operator uploaded them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use http::{HeaderMap, HeaderName, HeaderValue};
use syncline_base::clock::Backoff;
use syncline_base::deliver::{DeliverError, Priority};
use syncline_base::guard::Principal;
use syncline_expr::LazyVariable;
use syncline_formats::{BodyFormat, CONVERTED};
use syncline_model::class::ServiceClass;
use syncline_model::value::Value;

use super::fate::Fate;
use super::receiver::SourceReceiver;
use super::{IngressStep, IntakeStage, VerifiedRequest, WebhookContext};
use crate::Ingress;
use crate::identify::{MessageIdentity, RawMessage};
use crate::verify::Verification;

/// The only header of a row of CSV: the names of its file's columns, separated by commas.
pub(crate) const COLUMNS_HEADER: &str = "x-columns";

/// Messages stored concurrently. They share a flush of the store.
const CONCURRENT_MAX: usize = 64;

/// The time for which one message is retried while the node is full or its store is unavailable.
const PATIENCE: Duration = Duration::from_secs(20);

/// First pause between two attempts; it doubles up to [`PAUSE_MAX`].
const PAUSE: Duration = Duration::from_millis(25);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// A polled item or a row, ready to become a message.
#[derive(Debug, Clone)]
pub(crate) struct FeedItem {
    /// The id, the same each time the piece is read.
    pub(crate) id: String,
    /// The type, one of the source's `messages`.
    pub(crate) event_type: String,
    /// The data, as JSON text.
    pub(crate) raw: Bytes,
    /// The parsed data.
    pub(crate) body: Value,
    /// True if its id is remembered as long as its entity, because it may be read again at any time.
    pub(crate) for_ever: bool,
    /// True if its original format has only text values.
    pub(crate) is_untyped: bool,
    /// The value of [`COLUMNS_HEADER`]; `None` unless it is a row whose source asks for it.
    pub(crate) columns: Option<HeaderValue>,
}

/// The sender of polled items or uploaded rows.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FeedSender<'s> {
    /// The name of the source, or of a person who sends in its name.
    pub(crate) name: &'s Arc<str>,
    /// The person who sends, if any. Their rights are checked for each message.
    pub(crate) by: Option<&'s Principal>,
}

/// The fates of pieces, in their order, with the reason for each that was not accepted.
pub(crate) type Fates = Vec<(Fate, Option<String>)>;

impl Ingress {
    /// Stores every piece. Pieces for one entity keep their order.
    ///
    /// # Errors
    /// Returns the reason if a piece could not be stored within [`PATIENCE`]. Earlier pieces may be stored already: sending all of them
    /// again is safe.
    pub(crate) async fn feed(
        &self,
        receiver: &SourceReceiver,
        sender: FeedSender<'_>,
        pieces: &[FeedItem],
        class: ServiceClass,
    ) -> Result<Fates, String> {
        let mut fates = Vec::with_capacity(pieces.len());
        for chunk in pieces.chunks(CONCURRENT_MAX) {
            fates.extend(Box::pin(self.feed_chunk(receiver, sender, chunk, class)).await?);
        }
        Ok(fates)
    }

    async fn feed_chunk(
        &self,
        receiver: &SourceReceiver,
        sender: FeedSender<'_>,
        pieces: &[FeedItem],
        class: ServiceClass,
    ) -> Result<Fates, String> {
        let no_headers = HeaderMap::new();
        let request = self.build_request(receiver, sender, (&no_headers, BodyFormat::json()), class);
        let ids: Vec<&str> = pieces.iter().map(|piece| &*piece.id).collect();
        request.store_steps(pieces.len(), request.plan_pieces(pieces), &ids).await
    }

    /// Returns the fates that the source's rules and the sender's rights would give the pieces, and stores nothing. Their entities are not asked.
    pub(crate) async fn try_feed(
        &self,
        receiver: &SourceReceiver,
        sender: FeedSender<'_>,
        pieces: &[FeedItem],
        class: ServiceClass,
    ) -> Result<Fates, String> {
        let no_headers = HeaderMap::new();
        let request = self.build_request(receiver, sender, (&no_headers, BodyFormat::json()), class);
        let request = VerifiedRequest { stage: IntakeStage::Probing, ..request };
        let mut fates = vec![(Fate::Ignored, None); pieces.len()];
        for (place, _, step) in request.plan_pieces(pieces) {
            let fate = match step {
                IngressStep::Deliver(message, _) => {
                    let denial = request.find_denial(&message).await.map_err(|error| error.to_string())?;
                    (if denial.is_some() { Fate::Refused } else { Fate::Accepted }, denial)
                }
                IngressStep::Keep(kept) => (Fate::Quarantined, Some(kept.reason.to_string())),
                IngressStep::Ignore => continue,
            };
            if fate.0 > fates[place].0 {
                fates[place] = fate;
            }
        }
        Ok(fates)
    }

    /// Returns a request for messages that did not arrive by HTTP.
    pub(crate) fn build_request<'d>(
        &'d self,
        receiver: &'d SourceReceiver,
        sender: FeedSender<'d>,
        (headers, format): (&'d HeaderMap, &'d BodyFormat),
        class: ServiceClass,
    ) -> VerifiedRequest<'d> {
        VerifiedRequest {
            ingress: self,
            receiver,
            sender: sender.name.clone(),
            headers,
            format,
            verified: Verification { key_id: None, timestamp: None },
            now: self.clock.now(),
            priority: Priority::Outside(class),
            by: sender.by,
            stage: IntakeStage::Bypassing,
        }
    }
}

/// The next step for a message, with its place among the others and its type.
pub(crate) type PlannedStep = (usize, Arc<str>, IngressStep);

impl VerifiedRequest<'_> {
    fn plan_pieces(&self, pieces: &[FeedItem]) -> Vec<PlannedStep> {
        let receiver = self.receiver;
        // A replay must not take JSON for the format of the source's webhooks.
        let is_converted =
            !receiver.source.preset.format.is_json() || pieces.iter().any(|piece| piece.is_untyped);
        // All pieces are of one file.
        let columns = pieces.first().and_then(|piece| piece.columns.clone());
        let headers: HeaderMap =
            columns.map(|names| (HeaderName::from_static(COLUMNS_HEADER), names)).into_iter().collect();
        let headers = (receiver, &headers);
        let context = WebhookContext {
            headers: LazyVariable::new(&headers, |(receiver, headers)| receiver.headers(headers)),
            traceparent: None,
            content_type: Some(if is_converted { CONVERTED } else { "application/json" }.into()),
        };
        let mut steps = Vec::with_capacity(pieces.len());
        for (place, piece) in pieces.iter().enumerate() {
            let identity = MessageIdentity {
                id: piece.id.clone(),
                event_type: Some(piece.event_type.clone()),
                dedupe: piece.id.clone(),
            };
            let message = RawMessage::whole(&piece.raw, Ok(identity));
            let mut planned = self.plan_message(&message, Some(&piece.body), &context);
            // A stranger may have written the rows of a watched file, and they bring no files.
            if receiver.source.watch.is_some() && self.by.is_none() {
                self.hold_foreign_references(&mut planned, &[]);
            }
            for (event_type, mut step) in planned {
                if let IngressStep::Deliver(envelope, _) = &mut step {
                    envelope.remember_ms = envelope.remember_ms.filter(|_| !piece.for_ever);
                }
                steps.push((place, event_type, step));
            }
        }
        steps
    }

    /// Stores the steps of `count` messages; those for one entity keep their order. `ids` are the ids of messages that do not carry their own.
    ///
    /// # Errors
    /// See [`Ingress::feed`].
    pub(crate) async fn store_steps(
        &self,
        count: usize,
        steps: Vec<PlannedStep>,
        ids: &[&str],
    ) -> Result<Fates, String> {
        let mut queues: BTreeMap<String, Vec<PlannedStep>> = BTreeMap::new();
        for step in steps {
            let queue = match &step.2 {
                IngressStep::Deliver(envelope, _) => envelope.subject.to_string(),
                IngressStep::Keep(_) | IngressStep::Ignore => format!("{}", step.0),
            };
            queues.entry(queue).or_default().push(step);
        }
        let results = join_all(queues.into_values().map(|queue| self.store_queue(ids, queue))).await;
        let mut fates: Fates = vec![(Fate::Duplicate, None); count];
        for queue in results {
            for (place, fate, why) in queue? {
                if fate >= fates[place].0 {
                    fates[place] = (fate, why);
                }
            }
        }
        Ok(fates)
    }

    /// Stores the messages for one entity, one after the other.
    async fn store_queue(
        &self,
        ids: &[&str],
        steps: Vec<PlannedStep>,
    ) -> Result<Vec<(usize, Fate, Option<String>)>, String> {
        let mut results = Vec::with_capacity(steps.len());
        for (place, event_type, step) in steps {
            let (fate, why) = self.store_with_retry(event_type, step, ids.get(place).copied()).await?;
            results.push((place, fate, why));
        }
        Ok(results)
    }

    pub(crate) async fn store_with_retry(
        &self,
        event_type: Arc<str>,
        step: IngressStep,
        id: Option<&str>,
    ) -> Result<(Fate, Option<String>), String> {
        match self.store_patiently(event_type, step, id).await {
            Err(error) if !error.is_transient() => Ok((Fate::Refused, Some(error.to_string()))),
            stored => stored.map_err(|error| error.to_string()),
        }
    }

    /// Stores a message, and tries again for [`PATIENCE`] while the node is full or its store is unavailable.
    ///
    /// # Errors
    /// The last error, or the first that is not transient.
    pub(crate) async fn store_patiently(
        &self,
        event_type: Arc<str>,
        step: IngressStep,
        id: Option<&str>,
    ) -> Result<(Fate, Option<String>), DeliverError> {
        let (mut backoff, mut waited) = (Backoff::new(PAUSE, PAUSE_MAX), Duration::ZERO);
        loop {
            match self.store_message(event_type.clone(), step.clone(), id).await {
                Ok(fate) => return Ok(fate),
                Err(error) if !error.is_transient() || waited >= PATIENCE => return Err(error),
                Err(_) => waited += backoff.wait().await,
            }
        }
    }
}
