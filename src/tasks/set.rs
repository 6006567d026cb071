//! The owner of a node's background tasks: names them, stops and awaits them, and reports a panic.

use std::panic::AssertUnwindSafe;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// Background tasks with one stop signal. Dropping the set gives the signal too.
#[derive(Debug, Default)]
pub struct TaskSet {
    stop: watch::Sender<bool>,
    running: Mutex<Vec<JoinHandle<()>>>,
}

impl TaskSet {
    /// Starts a task that has work to finish. It gets the stop signal, and must return soon after it.
    pub fn spawn<F>(&self, name: &'static str, task: impl FnOnce(watch::Receiver<bool>) -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        self.start(name, Box::pin(task(self.stop.subscribe())));
    }

    /// Starts a task that may end at any `await`. It is dropped at the stop signal, so a store that does not answer cannot delay the stop.
    pub fn spawn_cancellable(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        self.start(name, Box::pin(run_until(self.wait_for_stop(), Box::pin(task))));
    }

    /// Returns a future that ends at the stop signal.
    pub fn wait_for_stop(&self) -> BoxFuture<'static, ()> {
        let mut stop = self.stop.subscribe();
        Box::pin(async move {
            let _ = stop.wait_for(|stop| *stop).await;
        })
    }

    fn start(&self, name: &'static str, task: BoxFuture<'static, ()>) {
        let handle = tokio::spawn(async move {
            // The panic's own log line has its place. Its text may contain data.
            if AssertUnwindSafe(task).catch_unwind().await.is_err() {
                tracing::error!(alarm = true, task = name, "background task panicked; restart the node");
            }
        });
        let mut running = self.running.lock();
        running.retain(|task| !task.is_finished());
        running.push(handle);
    }

    /// Gives the stop signal, and returns at once.
    pub fn signal_stop(&self) {
        self.stop.send_replace(true);
    }

    /// Cancels all tasks, as a crash would.
    pub fn abort(&self) {
        self.running.lock().iter().for_each(JoinHandle::abort);
    }

    /// Waits until all tasks have ended. Call [`TaskSet::signal_stop`] or [`TaskSet::abort`] first.
    pub async fn join(self) {
        for task in self.running.into_inner() {
            let _ = task.await;
        }
    }
}

async fn run_until(stop: BoxFuture<'static, ()>, task: BoxFuture<'static, ()>) {
    futures::future::select(stop, task).await;
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn stopping_waits_for_work_to_finish_despite_a_panic_and_a_task_that_hangs() {
        let (tasks, (done, mut finished)) = (TaskSet::default(), oneshot::channel());
        tasks.spawn("panics", |_| async { panic!("on purpose") });
        tasks.spawn_cancellable("hangs", std::future::pending());
        tasks.spawn("finishes", |mut stop| async move {
            let _ = stop.wait_for(|stop| *stop).await;
            tokio::time::sleep(Duration::from_secs(1)).await;
            let _ = done.send(());
        });
        tasks.signal_stop();
        tasks.join().await;
        assert_eq!(finished.try_recv(), Ok(()));
    }

    #[tokio::test]
    async fn dropping_the_set_ends_its_tasks() {
        let (tasks, (held, dropped)) = (TaskSet::default(), oneshot::channel::<()>());
        tasks.spawn_cancellable("holds", async move {
            let _held = held;
            std::future::pending::<()>().await;
        });
        drop(tasks);
        assert!(dropped.await.is_err());
    }
}
