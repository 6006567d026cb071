//! The header `traceparent` of W3C Trace Context.

use std::fmt;

use crate::clock;

/// A span's place in a trace. It is displayed as a `traceparent`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TraceContext {
    /// The trace; never 0.
    pub trace_id: u128,
    /// The span; never 0.
    pub span_id: u64,
    /// True if the trace is recorded.
    pub is_sampled: bool,
}

impl TraceContext {
    /// Parses a `traceparent`; `None` if the standard says to ignore it.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split('-');
        let mut read = |digits: usize| {
            let is_hex = |part: &&str| part.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
            u128::from_str_radix(parts.next().filter(|part| part.len() == digits).filter(is_hex)?, 16).ok()
        };
        let (version, trace_id, span_id, flags) = (read(2)?, read(32)?, read(16)?, read(2)?);
        // Later versions may add parts.
        let is_known = version != 0xff && (version > 0 || parts.next().is_none());
        let context = Self { trace_id, span_id: u64::try_from(span_id).ok()?, is_sampled: flags & 1 == 1 };
        (is_known && trace_id != 0 && span_id != 0).then_some(context)
    }

    /// Returns the trace's id as 32 hexadecimal digits.
    pub fn format_trace_id(self) -> String {
        format!("{:032x}", self.trace_id)
    }

    /// Returns the span's id as 16 hexadecimal digits.
    pub fn format_span_id(self) -> String {
        format!("{:016x}", self.span_id)
    }

    /// Returns the first span of a new, sampled trace.
    pub(super) fn draw_root() -> Self {
        let trace_id = (u128::from(draw_id()) << 64) | u128::from(draw_id());
        Self { trace_id, span_id: draw_id(), is_sampled: true }
    }

    /// Returns a new, sampled span of the same trace.
    pub(super) fn draw_child(self) -> Self {
        Self { trace_id: self.trace_id, span_id: draw_id(), is_sampled: true }
    }
}

fn draw_id() -> u64 {
    clock::seed().max(1)
}

impl fmt::Display for TraceContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "00-{:032x}-{:016x}-{:02x}", self.trace_id, self.span_id, u8::from(self.is_sampled))
    }
}
