//! Sends the loads of entities that wait for one server as one group, so that they share a system call on each side.

use std::sync::Arc;

use redis::{Cmd, RedisError, Value};
use tokio::sync::{mpsc, oneshot};

use super::line::RedisConnection;

/// Maximum number of loads in one group.
const GROUP_MAX: usize = 256;

type QueuedLoad = (Cmd, oneshot::Sender<Value>);

/// The loads that wait for a server's reading connection.
#[derive(Debug)]
pub(super) struct LoadQueue(mpsc::Sender<QueuedLoad>);

impl LoadQueue {
    pub(super) fn start(line: Arc<RedisConnection>) -> Self {
        let (queue, loads) = mpsc::channel(GROUP_MAX);
        tokio::spawn(send_groups(line, loads));
        Self(queue)
    }

    /// Sends a command once. Returns `None` after any failure, whose reason the caller learns by sending the command alone.
    pub(super) async fn send(&self, command: Cmd) -> Option<Value> {
        let (reply, answer) = oneshot::channel();
        self.0.send((command, reply)).await.ok()?;
        answer.await.ok()
    }
}

async fn send_groups(line: Arc<RedisConnection>, mut loads: mpsc::Receiver<QueuedLoad>) {
    while let Some(first) = loads.recv().await {
        // Let the tasks that are ready add their loads.
        tokio::task::yield_now().await;
        let (mut pipe, mut replies) = (redis::pipe(), Vec::new());
        let waiting = std::iter::from_fn(|| loads.try_recv().ok());
        for (command, reply) in std::iter::once(first).chain(waiting).take(GROUP_MAX) {
            pipe.add_command(command);
            replies.push(reply);
        }
        let Ok(mut open) = line.open().await else { continue };
        let answers: Result<Vec<Result<Value, RedisError>>, _> =
            pipe.ignore_errors().query_async(&mut open.connection).await;
        let Ok(answers) = answers else {
            line.drop_connection(open.number).await;
            continue;
        };
        for (reply, answer) in replies.into_iter().zip(answers) {
            if let Ok(value) = answer {
                let _caller_may_be_gone = reply.send(value);
            }
        }
    }
}
