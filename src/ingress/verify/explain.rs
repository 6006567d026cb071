//! Explains a verification step by step, for a person who asks why a request was rejected.

use syncline_model::time::Timestamp;

use super::{RawRequest, SourceKey, Verifier, VerifyError, VerifyScheme};

/// One step of a verification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifyStep {
    /// `headers`, `signature`, `timestamp`, `freshness`, `secrets`, `key`, `match`, or `hint`, which follows a failure.
    pub name: &'static str,
    /// True if the step passed.
    pub ok: bool,
    /// The findings, without any secret or computed signature.
    pub detail: String,
}

/// Records the steps that passed, if requested.
pub(super) struct Trace<'s>(Option<&'s mut Vec<VerifyStep>>);

impl Trace<'_> {
    /// Creates a trace that records nothing.
    pub(super) fn off() -> Self {
        Self(None)
    }

    pub(super) fn record(&mut self, name: &'static str, detail: impl FnOnce() -> String) {
        if let Some(steps) = &mut self.0 {
            steps.push(VerifyStep { name, ok: true, detail: detail() });
        }
    }

    /// Records that step `name` passed, unless `result` is an error of that step.
    pub(super) fn record_unless_failed<T>(
        &mut self,
        name: &'static str,
        result: &Result<T, VerifyError>,
        detail: impl FnOnce() -> String,
    ) {
        if result.as_ref().err().is_none_or(|refusal| refusal.step() != name) {
            self.record(name, detail);
        }
    }
}

/// Returns all steps up to the one that failed, with a hint if there is one.
pub(super) fn explain(verifier: &Verifier, request: &RawRequest<'_>, now: i64) -> Vec<VerifyStep> {
    let mut steps = Vec::new();
    if let Err(refusal) = verifier.run_steps(request, now, &mut Trace(Some(&mut steps))) {
        steps.push(VerifyStep { name: refusal.step(), ok: false, detail: refusal.to_string() });
        if matches!(refusal, VerifyError::NoMatch | VerifyError::NoSecretValid | VerifyError::UnknownKey(_)) {
            steps.extend(find_hint(verifier, request, now).map(|detail| VerifyStep {
                name: "hint",
                ok: false,
                detail,
            }));
        }
    }
    steps
}

/// Looks for a near match: a secret outside its validity, or a body changed by a tool.
fn find_hint(verifier: &Verifier, request: &RawRequest<'_>, now: i64) -> Option<String> {
    if verifier.plan.each.is_some() || verifier.plan.scheme == VerifyScheme::Jwt {
        return None;
    }
    let ts = verifier.plan.read_timestamp(request).ok()?.map_or("", |(text, _)| text);
    let published = verifier.find_published(request, now).ok()?;
    let published = published.as_deref();
    if let Ok(key) = verifier.find_key(&|_| true, request, ts, published) {
        return Some(describe_validity(key, now));
    }
    let fits =
        |body: &[u8]| verifier.find_key(&|_| true, &RawRequest { body, ..*request }, ts, published).is_ok();
    let trimmed = request.body.trim_ascii_end();
    if trimmed.len() < request.body.len() && fits(trimmed) {
        return Some(
            "the signature would match without the white space at the end of the body: save the raw bytes"
                .to_owned(),
        );
    }
    if fits(&[request.body, b"\n"].concat()) {
        return Some(
            "the signature would match with a line break at the end of the body: save the raw bytes"
                .to_owned(),
        );
    }
    None
}

fn describe_validity(key: &SourceKey, now: i64) -> String {
    match (key.not_before, key.not_after) {
        (Some(from), _) if now < from => {
            format!("the secret {:?} matches, but is valid only from {}", key.id, Timestamp(from))
        }
        (_, Some(until)) => {
            format!("the secret {:?} matches, but was valid only before {}", key.id, Timestamp(until))
        }
        _ => format!("the secret {:?} matches", key.id),
    }
}
