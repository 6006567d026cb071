//! Writes logs to standard error, as text or as JSON.
//!
//! Never log a payload or a secret: payloads are in the journal, where access is controlled. Use [`sampled!`](super::sample) for lines that
//! unauthenticated clients can cause.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::fmt::{self, Debug};
use std::io::IsTerminal as _;

use syncline_model::envelope::Envelope;
use tracing::field::{Field, Visit};
use tracing::{Span, Subscriber};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::{FormatFields, MakeWriter};
use tracing_subscriber::util::SubscriberInitExt as _;

use crate::config::{LogFormat, LogLevel, LogSettings};

/// Logging was started twice.
#[derive(Debug, thiserror::Error)]
#[error("logs are set up already; start them once in a process")]
pub struct AlreadyStarted(#[source] tracing_subscriber::util::TryInitError);

/// Starts to write the logs of this process, including panics, to standard error.
///
/// A line that cannot be written, e.g. to a full disk, is dropped. The library's own report of that would panic, and end the process.
///
/// # Errors
/// If logging was started before.
pub fn start(log: LogSettings) -> Result<(), AlreadyStarted> {
    let colour = std::io::stderr().is_terminal();
    match log.format {
        LogFormat::Pretty => build_text_subscriber(log.level, colour, std::io::stderr).try_init(),
        LogFormat::Json => build_json_subscriber(log.level, std::io::stderr).try_init(),
    }
    .map_err(AlreadyStarted)?;
    std::panic::set_hook(Box::new(|panic| {
        let place = panic.location().map_or_default(ToString::to_string);
        // A formatted message may contain data, so only constant ones are logged.
        let text = panic.payload().downcast_ref::<&'static str>().copied().unwrap_or("see the place");
        let backtrace = Backtrace::capture();
        let backtrace = (backtrace.status() == BacktraceStatus::Captured).then(|| backtrace.to_string());
        tracing::error!(place, backtrace, "panic, which is a bug: {text}");
    }));
    Ok(())
}

/// Creates the span of a message. All log lines within it have the entity, the message id and the correlation id.
pub fn message_span(envelope: &Envelope) -> Span {
    tracing::info_span!(
        "message",
        entity = %envelope.subject,
        message_id = %envelope.id,
        correlation_id = %envelope.correlation_id,
    )
}

/// Logs Syncline at `level`, and only warnings and errors of libraries.
fn build_filter(level: LogLevel) -> EnvFilter {
    let level = level.word();
    EnvFilter::new(format!("warn,syncline={level},syncline_actors={level}"))
}

fn build_text_subscriber<W>(level: LogLevel, colour: bool, writer: W) -> impl Subscriber + Send + Sync
where
    W: for<'w> MakeWriter<'w> + Send + Sync + 'static,
{
    tracing_subscriber::fmt()
        .with_env_filter(build_filter(level))
        .with_ansi(colour)
        .with_target(false)
        .fmt_fields(PlainFields)
        .log_internal_errors(false)
        .with_writer(writer)
        .finish()
}

/// Writes fields as `name=value`. Senders control some values, so those that look like several fields or lines are quoted.
struct PlainFields;

impl<'w> FormatFields<'w> for PlainFields {
    fn format_fields<R: RecordFields>(&self, writer: Writer<'w>, fields: R) -> fmt::Result {
        let mut line = LogLine { writer, begun: false, written: Ok(()) };
        fields.record(&mut line);
        line.written
    }
}

/// A log line that is being written.
struct LogLine<'w> {
    writer: Writer<'w>,
    begun: bool,
    written: fmt::Result,
}

impl LogLine<'_> {
    fn write(&mut self, name: &str, text: &str) -> fmt::Result {
        if std::mem::replace(&mut self.begun, true) {
            self.writer.write_char(' ')?;
        }
        if name == "message" {
            return if is_one_text(text) {
                self.writer.write_str(text)
            } else {
                write!(self.writer, "{text:?}")
            };
        }
        if self.writer.has_ansi_escapes() {
            write!(self.writer, "\u{1b}[3m{name}\u{1b}[0m\u{1b}[2m=\u{1b}[0m")?;
        } else {
            write!(self.writer, "{name}=")?;
        }
        if is_one_word(text) { self.writer.write_str(text) } else { write!(self.writer, "{text:?}") }
    }
}

impl Visit for LogLine<'_> {
    fn record_str(&mut self, field: &Field, value: &str) {
        // Strings are always quoted, to tell `"7"` from the number 7.
        if field.name() == "message" {
            self.record_debug(field, &format_args!("{value}"));
        } else {
            self.record_debug(field, &value);
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        if self.written.is_ok() {
            self.written = self.write(field.name(), &format!("{value:?}"));
        }
    }
}

/// Returns true if a value cannot be mistaken for several: it has no white space, quotes, `=` or control characters, or is fully quoted.
fn is_one_word(text: &str) -> bool {
    let is_plain = |c: char| !c.is_whitespace() && !c.is_control() && !matches!(c, '"' | '=');
    match text.strip_prefix('"').and_then(|text| text.strip_suffix('"')) {
        Some(inner) => {
            let unescaped = inner.replace("\\\\", "").replace("\\\"", "");
            !unescaped.ends_with('\\') && !unescaped.chars().any(|c| c == '"' || c.is_control())
        }
        None => !text.is_empty() && text.chars().all(is_plain),
    }
}

/// Returns true if a message contains no control characters and nothing that looks like a field.
fn is_one_text(text: &str) -> bool {
    let is_field = |(at, _): (usize, &str)| text[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_');
    !text.chars().any(char::is_control) && !text.match_indices('=').any(is_field)
}

fn build_json_subscriber<W>(level: LogLevel, writer: W) -> impl Subscriber + Send + Sync
where
    W: for<'w> MakeWriter<'w> + Send + Sync + 'static,
{
    tracing_subscriber::fmt()
        .with_env_filter(build_filter(level))
        .json()
        .flatten_event(true)
        .with_current_span(true)
        .with_span_list(false)
        .log_internal_errors(false)
        .with_writer(writer)
        .finish()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use parking_lot::Mutex;

    use super::*;

    #[derive(Debug, Clone, Default)]
    struct Written(Arc<Mutex<Vec<u8>>>);

    impl std::io::Write for Written {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0.lock().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }

    impl Written {
        fn text(&self) -> String {
            String::from_utf8(self.0.lock().clone()).unwrap()
        }
    }

    fn some_work() {
        let span = tracing::info_span!("message", entity = "order/SO-1", correlation_id = "9f2c");
        span.in_scope(|| tracing::info!(connector = "erp", "calling"));
        tracing::debug!("too much detail");
        tracing::info!(target: "hyper", "a library's chatter");
        tracing::warn!(target: "hyper", "a library's warning");
    }

    #[test]
    fn json_is_one_object_a_line_with_the_ids_of_the_flow() {
        let written = Written::default();
        let writer = written.clone();
        tracing::subscriber::with_default(
            build_json_subscriber(LogLevel::Info, move || writer.clone()),
            some_work,
        );
        let lines: Vec<serde_json::Value> =
            written.text().lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        assert_eq!(lines.len(), 2, "{lines:?}");
        assert_eq!(lines[0]["message"], "calling");
        assert_eq!(lines[0]["connector"], "erp");
        assert_eq!(lines[0]["span"]["correlation_id"], "9f2c");
        assert_eq!(lines[0]["span"]["entity"], "order/SO-1");
        assert_eq!(lines[1]["message"], "a library's warning");
    }

    #[test]
    fn what_a_sender_chooses_forges_no_field_and_no_line() {
        for forged in [
            "SO-8 alarm=true",
            "SO-8\nERROR alarm=true",
            "\"SO-8\" alarm=true \"x\"",
            "\"SO-8\\\" alarm=true \"",
            "\u{1b}[2Jalarm=true",
            "",
        ] {
            let written = Written::default();
            let writer = written.clone();
            tracing::subscriber::with_default(
                build_text_subscriber(LogLevel::Info, false, move || writer.clone()),
                || {
                    let span = tracing::info_span!("message", entity = %forged);
                    span.in_scope(
                    || tracing::info!(key = %forged, text = forged, debug = ?forged, n = 7, "it is {forged}"),
                );
                },
            );
            let text = written.text();
            assert_eq!(text.lines().count(), 1, "{text}");
            assert!(!text.contains('\u{1b}') && text.contains(&format!("text={forged:?}")), "{text}");
            // What is left without the quoted texts has no alarm.
            let unescaped = text.replace("\\\\", "").replace("\\\"", "");
            let outside: String = unescaped.split('"').step_by(2).collect();
            assert!(!outside.contains("alarm"), "{outside}");
            assert!(outside.contains("n=7"), "{outside}");
        }
    }

    #[test]
    fn pretty_is_for_people_and_without_colour_in_a_file() {
        let written = Written::default();
        let writer = written.clone();
        tracing::subscriber::with_default(
            build_text_subscriber(LogLevel::Debug, false, move || writer.clone()),
            some_work,
        );
        let text = written.text();
        assert!(text.contains("calling") && text.contains("correlation_id=\"9f2c\""), "{text}");
        assert!(text.contains("too much detail") && !text.contains("chatter"), "{text}");
        assert!(!text.contains('\u{1b}'), "{text}");
    }
}
