//! The threads that run reads which may wait for the disk.
//!
//! The runtime's own pool would start a thread whenever none is idle. On busy cores that gave dozens or hundreds, and the allocator keeps
//! megabytes for each.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;

use parking_lot::{Condvar, Mutex};
use tokio::sync::oneshot;

/// The number of reads that can wait for the disk at the same time.
const THREADS: usize = 8;

#[derive(Default)]
struct ReadQueue {
    reads: VecDeque<Box<dyn FnOnce() + Send>>,
    is_closed: bool,
}

/// A fixed number of threads. They end after it is dropped.
pub(super) struct ReaderThreads(Arc<(Mutex<ReadQueue>, Condvar)>);

impl ReaderThreads {
    pub(super) fn start() -> io::Result<Self> {
        let threads = Self(Arc::default());
        for _ in 0..THREADS {
            let shared = threads.0.clone();
            std::thread::Builder::new().name("journal-reader".to_owned()).spawn(move || {
                while let Some(read) = wait_for_read(&shared.0, &shared.1) {
                    read();
                }
            })?;
        }
        Ok(threads)
    }

    /// Queues `read`, which must not panic, and returns the receiver of its result. It does not run if that is dropped before its turn.
    pub(super) fn run<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> T + Send + 'static,
    ) -> oneshot::Receiver<T> {
        let ((queue, changed), (reply, result)) = (&*self.0, oneshot::channel());
        queue.lock().reads.push_back(Box::new(move || {
            if !reply.is_closed() {
                let _ = reply.send(read());
            }
        }));
        changed.notify_one();
        result
    }
}

/// Returns the next read; `None` once the queue is closed and empty.
fn wait_for_read(queue: &Mutex<ReadQueue>, changed: &Condvar) -> Option<Box<dyn FnOnce() + Send>> {
    let mut queue = queue.lock();
    changed.wait_while(&mut queue, |queue| queue.reads.is_empty() && !queue.is_closed);
    queue.reads.pop_front()
}

impl Drop for ReaderThreads {
    fn drop(&mut self) {
        let (queue, changed) = &*self.0;
        queue.lock().is_closed = true;
        changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;
    use std::sync::Barrier;

    use super::*;

    #[tokio::test]
    async fn any_number_of_reads_run_side_by_side_on_the_same_few_threads() {
        let (threads, barrier) = (ReaderThreads::start().unwrap(), Arc::new(Barrier::new(THREADS)));
        let reads = (0..20 * THREADS).map(|_| {
            let barrier = barrier.clone();
            threads.run(move || {
                barrier.wait();
                std::thread::current().id()
            })
        });
        let used: HashSet<_> = futures::future::try_join_all(reads).await.unwrap().into_iter().collect();
        assert_eq!(used.len(), THREADS);
    }
}
