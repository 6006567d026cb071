//! Sends the spans of this process to a collector, by OTLP over HTTP.
//!
//! The exporter has a thread and connections of its own, and takes spans from a bounded queue. So a slow or dead collector costs spans,
//! never a message's time.

#[cfg(feature = "traces")]
mod otlp;

use std::time::Duration;

use syncline_base::config::Settings;
use tokio::sync::oneshot;

use crate::Error;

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
        #[cfg(feature = "traces")]
        return Ok(otlp::start(settings, url)?.map(|(stop, stopped)| Self { stop, stopped }));
        #[cfg(not(feature = "traces"))]
        {
            drop(url);
            Err(Error::Setting {
                key: "traces.endpoint",
                why: "this program was built without the feature `protocols`, which exports traces"
                    .to_owned(),
            })
        }
    }

    /// Sends the spans that still wait, and gives up after a few seconds.
    pub async fn flush(self) {
        drop(self.stop);
        if tokio::time::timeout(FLUSH_WITHIN, self.stopped).await.is_err() {
            tracing::warn!("the collector did not take the last spans in time");
        }
    }
}
