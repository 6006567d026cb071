//! Joins calls into the request of a batch, and splits its answer into the answers that they would have got alone.
//!
//! An item gets an answer only if it is certain which part is its own. Outcomes, probes and steps see ordinary answers, and so need no
//! second form for batches.

use std::sync::Arc;

use bytes::Bytes;
use http::HeaderValue;
use http::header::CONTENT_TYPE;
use syncline_expr::Scope;
use syncline_model::builtin::blob::BlobRef;
use syncline_model::record::Hash;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::auth::TokenNumber;
use crate::classify::{AnsweredEffect, AttemptResult, classify, headers_to_value};
use crate::client::{ConnectorClient, RequestError, SignedCall};
use crate::contract::formula::read_body;
use crate::contract::{
    BatchDef, BodyTemplate, FormulaTree, ItemAnswerTemplate, OperationDef, RequestTemplate,
};
use crate::http::wire::{Wire, WireResponse};

/// One call in a batch, as expressions see it: `input`, `key` and `body`.
#[derive(Debug, Clone)]
pub struct BatchItem(Value);

/// The meaning of a batch's answer.
#[derive(Debug)]
pub enum BatchAnswer {
    /// The answer of each item, or the reason why it has none.
    Items(Vec<Result<WireResponse, String>>),
    /// The answer is about the request as a whole; it is never a success.
    Whole(AttemptResult),
}

impl BatchItem {
    /// Returns the item for a call of `operation` or its probe; `None` if the call has files or cannot be built, and so must go alone.
    pub fn new(
        single: &RequestTemplate,
        operation: &OperationDef,
        (input, key): (&Value, &str),
        correlation_id: &str,
    ) -> Option<Self> {
        let input = operation.fit_input(input).ok().filter(|input| BlobRef::find_all(input).is_empty())?;
        let (key, correlation_id) = (Value::from(key), Value::from(correlation_id));
        let scope =
            Scope::new().with("input", &*input).with("key", &key).with("correlation_id", &correlation_id);
        single.build(&scope, &[]).ok()?;
        let body = match &single.body {
            BodyTemplate::Json(tree) => tree.eval(&scope).ok()?,
            BodyTemplate::Formatted(body) => body.tree.eval(&scope).ok()?,
            BodyTemplate::Form(fields) => FormulaTree::Map(fields.clone()).eval(&scope).ok()?,
            _ => Value::Null,
        };
        Some(Self(Value::map([("input", input.into_owned()), ("key", key), ("body", body)])))
    }

    fn extend<'s>(&'s self, scope: Scope<'s>) -> Scope<'s> {
        let member = |name| self.0.get(name).expect("an item has an input and a key");
        scope.with("input", member("input")).with("key", member("key"))
    }
}

impl ConnectorClient {
    /// Builds and signs the request of a batch of calls of `operation` or its probe. `name` identifies it in logs.
    pub async fn build_batch_call(
        &self,
        batch: &BatchDef,
        items: &[BatchItem],
        operation: &OperationDef,
        name: &str,
        wire: &dyn Wire,
    ) -> Result<(SignedCall, TokenNumber), RequestError> {
        let built = {
            let items = Value::list(items.iter().map(|item| item.0.clone()));
            let key = Value::from(hex::encode(Hash::of(items.to_json().as_bytes()).0));
            let scope = Scope::new().with("items", &items).with("key", &key);
            batch
                .whole
                .request
                .build(&scope, &self.authority.extras().body)
                .map_err(RequestError::Template)?
        };
        self.sign_call(built, None, operation, name, wire).await
    }
}

impl BatchDef {
    /// Returns the value that an input must share with the others of its batch, as text; `None` if it has none.
    pub fn find_group(&self, input: &Value) -> Option<String> {
        let Some(by) = &self.by else { return Some(String::new()) };
        by.eval(&Scope::new().with("input", input)).ok().map(|value| value.to_json())
    }

    /// Interprets the answer to a batch of `items`.
    pub async fn split(&self, items: &[BatchItem], answer: &WireResponse, now: Timestamp) -> BatchAnswer {
        let (status, headers) = (Value::Int(answer.status.into()), headers_to_value(&answer.headers));
        let parts = self.read_parts(answer, &status, &headers);
        // An error of the connector may only describe one of the parts, so it counts only if there are none.
        if !parts.as_ref().is_ok_and(|parts| !parts.is_empty()) {
            let about = AnsweredEffect { input: &Value::Null, key: "", attempts: 1, now };
            if let whole @ (AttemptResult::Failed { .. }
            | AttemptResult::Refused { .. }
            | AttemptResult::Retry(_)) = classify(&self.whole, answer, &about)
            {
                return BatchAnswer::Whole(whole);
            }
        }
        let parts = match parts {
            Ok(parts) => parts,
            Err(why) => return BatchAnswer::Items(vec![Err(why); items.len()]),
        };
        let build = |(item, part): (&BatchItem, Result<Option<usize>, String>)| {
            let scope = item.extend(Scope::new().with("status", &status).with("headers", &headers));
            match (part?, &self.missing) {
                (Some(at), _) => self.answer.build(answer, &scope.with("part", &parts[at]), &parts[at]),
                (None, Some(missing)) => missing.build(answer, &scope, &Value::Null),
                (None, None) => Err("it has no part for this item".to_owned()),
            }
        };
        BatchAnswer::Items(items.iter().zip(self.assign_parts(items, &parts).await).map(build).collect())
    }

    fn read_parts(
        &self,
        answer: &WireResponse,
        status: &Value,
        headers: &Value,
    ) -> Result<Arc<Vec<Value>>, String> {
        if answer.cut {
            return Err("it is longer than `response_max` of its connector".to_owned());
        }
        if !(200..300).contains(&answer.status) {
            return Err(format!("its status is {}", answer.status));
        }
        let body = read_body(&self.whole.request.answer, &answer.body, &answer.headers)
            .map_err(|error| format!("it is not JSON: {error}"))?;
        let scope = Scope::new().with("status", status).with("headers", headers).with("body", &body.value);
        match self.parts.eval(&scope)? {
            Value::List(parts) => Ok(parts),
            _ => Err(format!("`{}` is not a list", self.parts.source())),
        }
    }

    /// Returns the position of each item's part; `None` if it certainly has none.
    async fn assign_parts(&self, items: &[BatchItem], parts: &[Value]) -> Vec<Result<Option<usize>, String>> {
        let Some(matches) = &self.matches else {
            let mismatch = || format!("it has {} parts for {} items", parts.len(), items.len());
            let is_whole = parts.len() == items.len();
            return (0..items.len()).map(|at| is_whole.then_some(Some(at)).ok_or_else(mismatch)).collect();
        };
        let (mut found, mut owners) = (Vec::with_capacity(items.len()), vec![0_usize; parts.len()]);
        for item in items {
            let is_own = |at: &usize| {
                matches.holds(&item.extend(Scope::new().with("part", &parts[*at]))).unwrap_or(false)
            };
            let own: Vec<usize> = (0..parts.len()).filter(is_own).collect();
            for at in &own {
                owners[*at] += 1;
            }
            found.push(own);
            // A full batch takes up to a million comparisons.
            tokio::task::yield_now().await;
        }
        let choose = |own: Vec<usize>| match own[..] {
            [] if owners.contains(&0) => Err("no part matches this item, and one matches no item".to_owned()),
            [] => Ok(None),
            [at] if owners[at] == 1 || self.whole.is_read => Ok(Some(at)),
            [_] => Err("the part of this item also matches another item".to_owned()),
            _ => Err(format!("{} parts match this item", own.len())),
        };
        found.into_iter().map(choose).collect()
    }
}

impl ItemAnswerTemplate {
    fn build(&self, whole: &WireResponse, scope: &Scope<'_>, part: &Value) -> Result<WireResponse, String> {
        let status = match &self.status {
            None => whole.status,
            Some(status) => (status.eval(scope)?.to_plain_text().parse().ok())
                .filter(|status| (100..600).contains(status))
                .ok_or_else(|| format!("`{}` is not an HTTP status", status.source()))?,
        };
        let body = self.body.as_ref().map_or_else(|| Ok(part.clone()), |tree| tree.eval(scope))?;
        let mut headers = whole.headers.clone();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        Ok(WireResponse { status, headers, body: Bytes::from(body.to_json()), cut: false })
    }
}
