//! The thread that exports spans.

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

/// Stops the thread when it is dropped, and resolves when the thread has sent its last spans.
type ExportThread = (oneshot::Sender<()>, oneshot::Receiver<()>);

/// Starts the thread. Returns `None` if tracing is on already.
pub(super) fn start(settings: &Settings, url: String) -> Result<Option<ExportThread>, Error> {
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
    Ok(Some((stop, stopped)))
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
