//! Appends a record, or a run of records of one entity, in one round trip.

use std::sync::Arc;

use redis::Value;

use super::functions::FunctionCall;
use super::reply::{self, ScriptReply};
use super::shared::lock;
use super::{Redis, request};
use crate::{Append, AppendResult, Error, rows};

impl Redis {
    pub(super) async fn write_append(&self, append: &Append) -> Result<AppendResult, Error> {
        let call = self.prepare_append(append)?;
        let value = self.write_trusted(append.entity.shard(), call.clone()).await?;
        self.finish_append(append, call, value)
    }

    pub(super) async fn write_run(&self, appends: &[Append]) -> Result<Vec<AppendResult>, Error> {
        let Some(first) = appends.first() else { return Ok(Vec::new()) };
        let shard = first.entity.shard();
        let mut run =
            FunctionCall::writing_fenced("append_run", self.shared.names.lease(shard), first.epoch.0)
                .with_retry_flag();
        let mut calls = vec![self.prepare_append(first)?];
        let rest =
            appends[1..].iter().take_while(|next| next.epoch == first.epoch && next.entity == first.entity);
        calls.extend(rest.map_while(|next| self.prepare_append(next).ok()));
        for call in &calls {
            run.push_arguments_of(call);
        }
        let values = reply::read_list("append", self.write_shard(shard, run).await?)?;
        let answered = appends.iter().zip(calls).zip(values);
        answered.map(|((append, call), value)| self.finish_append(append, call, value)).collect()
    }

    fn prepare_append(&self, append: &Append) -> Result<Arc<FunctionCall>, Error> {
        let shard = append.entity.shard();
        self.check_known_epoch(shard, append.epoch)?;
        self.due.note_rows(shard, &append.rows);
        request::build_append(self.shared.names.lease(shard), append).map(Arc::new)
    }

    /// Reads the answer for one record. A written record is kept for a failover as a call of its own, even if it was part of a run.
    fn finish_append(
        &self,
        append: &Append,
        call: Arc<FunctionCall>,
        value: Value,
    ) -> Result<AppendResult, Error> {
        let shard = append.entity.shard();
        match self.check_answer("append", shard, append.epoch, value)? {
            ScriptReply::Done(_) => {
                lock(&self.tail).keep(shard, call.weight(), call);
                Ok(AppendResult::Written)
            }
            ScriptReply::Archived(stub) => Err(reply::to_archived_error(&append.entity, &stub)),
            ScriptReply::Known(answer) => Ok(AppendResult::Duplicate(rows::read_answer(&answer)?)),
            ScriptReply::Elsewhere(found) => {
                let expected = append.seq.saturating_sub(1);
                Err(Error::Conflict { entity: append.entity.clone(), expected, found })
            }
            other => Err(Error::Corrupt(format!("redis answered append with {other:?}"))),
        }
    }
}
