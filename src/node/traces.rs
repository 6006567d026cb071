//! Sends the spans of this process to a collector, by OTLP over HTTP.
//!
//! The exporter has a thread and connections of its own, and takes spans from a bounded queue. So a slow or dead collector costs spans,
//! never a message's time.

mod client;
mod convert;

use std::time::Duration;

use opentelemetry::{Key, KeyValue};
use opentelemetry_otlp::{Protocol, RetryPolicy, SpanExporter, WithExportConfig as _, WithHttpConfig as _};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::SpanExporter as _;
use syncline_base::config::Settings;
use syncline_base::telemetry;
use syncline_base::telemetry::trace::{self, SpanRecord};
use tokio::sync::{mpsc, oneshot};

use crate::Error;
use client::CollectorClient;
use convert::SpanConverter;

/// Maximum number of spans in one request.
const BATCH_MAX: usize = 512;

/// Pause after the queue was found empty. The exporter looks for spans instead of being woken, which would cost each message a system call.
const PAUSE: Duration = Duration::from_millis(200);

/// The longest time that a stopping process waits for the collector.
const FLUSH_WITHIN: Duration = Duration::from_secs(3);

/// The exporter of this process's spans. It outlives the restarts of a node.
#[derive(Debug)]
pub struct TraceExporter {
    stop: oneshot::Sender<()>,
    stopped: oneshot::Receiver<()>,
}

impl TraceExporter {
    /// Turns tracing on for this process. Returns `None` if the settings name no collector, or if tracing is on already.
    ///
    /// # Errors
    /// If the headers cannot be read, or the exporter cannot be set up. The collector need not be up.
    pub fn start(settings: &Settings) -> Result<Option<Self>, Error> {
        let Some(url) = settings.traces.url() else { return Ok(None) };
        let mut exporter = SpanExporter::builder()
            .with_http()
            .with_protocol(Protocol::HttpBinary)
            .with_endpoint(url)
            .with_http_client(CollectorClient::new(settings.traces.headers.clone())?)
            // The library would block the thread between its attempts; the client retries instead.
            .with_retry_policy(RetryPolicy::disabled())
            .build()
            .map_err(to_error)?;
        exporter.set_resource(&describe_node(settings));
        let Some(queue) = trace::start(&settings.traces) else { return Ok(None) };
        let ((stop, stopping), (done, stopped)) = (oneshot::channel(), oneshot::channel());
        let run = move || match tokio::runtime::Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                runtime.block_on(export(&exporter, queue, stopping));
                let _ = done.send(());
            }
            Err(error) => tracing::error!(%error, "cannot export traces"),
        };
        std::thread::Builder::new().name("traces".to_owned()).spawn(run).map_err(to_error)?;
        tracing::info!(ratio = settings.traces.ratio, "tracing is on");
        Ok(Some(Self { stop, stopped }))
    }

    /// Sends the spans that still wait, and gives up after a few seconds.
    pub async fn flush(self) {
        drop(self.stop);
        if tokio::time::timeout(FLUSH_WITHIN, self.stopped).await.is_err() {
            tracing::warn!("the collector did not take the last spans in time");
        }
    }
}

fn to_error(error: impl std::fmt::Display) -> Error {
    Error::Setting { key: "traces.endpoint", why: format!("the exporter cannot be set up: {error}") }
}

/// Returns the attributes of all spans of this node. `OTEL_SERVICE_NAME` and `OTEL_RESOURCE_ATTRIBUTES` override them.
fn describe_node(settings: &Settings) -> Resource {
    let standard = Resource::builder().build();
    let defaults = [
        ("service.name", "syncline".to_owned()),
        ("service.version", env!("CARGO_PKG_VERSION").to_owned()),
        ("service.instance.id", settings.node.name.clone()),
        ("syncline.cluster", settings.cluster.name.clone()),
    ];
    let is_unset = |key: &'static str| {
        standard.get(&Key::new(key)).is_none_or(|value| value.as_str().starts_with("unknown_service"))
    };
    let ours = defaults.into_iter().filter(|(key, _)| is_unset(key));
    Resource::builder().with_attributes(ours.map(|(key, value)| KeyValue::new(key, value))).build()
}

/// Sends the queue's spans in batches until `stopping` ends and the queue is empty.
async fn export(
    exporter: &SpanExporter,
    mut queue: mpsc::Receiver<SpanRecord>,
    mut stopping: oneshot::Receiver<()>,
) {
    let (mut converter, mut is_stopping) = (SpanConverter::new(), false);
    loop {
        let records: Vec<_> = std::iter::from_fn(|| queue.try_recv().ok()).take(BATCH_MAX).collect();
        let count = records.len();
        if count > 0 {
            let sent = exporter.export(converter.convert(records)).await;
            telemetry::count_spans(if sent.is_ok() { "exported" } else { "failed" }, count as u64);
        }
        if count < BATCH_MAX {
            if is_stopping {
                return;
            }
            is_stopping = tokio::time::timeout(PAUSE, &mut stopping).await.is_ok();
        }
    }
}
