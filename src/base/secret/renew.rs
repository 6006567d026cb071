//! Reloads certificates, tokens, secrets and keys from files while the node runs.
//!
//! Each component that uses files provides a [`Renewal`]. A single task, [`keep_fresh`], checks all of them every few seconds, and at once
//! when notified. Missing, incomplete or invalid files change nothing: the previous values stay in use, the log gives the reason, and
//! `syncline_renewals_total{outcome="failed"}` counts the failure.

use std::fmt;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use sha2::{Digest as _, Sha256};
use tokio::sync::{Notify, watch};

use crate::{telemetry, variables};

/// Interval between two checks. The documentation promises that replaced files take effect within 10 s.
const LOOK_EVERY: Duration = Duration::from_secs(5);

/// A file may be read while it is being written. It is used only if it is unchanged after this time.
const SETTLES_IN: Duration = Duration::from_millis(100);

/// Maximum number of readings of files that keep changing; after that they are tried as they are.
const READINGS_MAX: u32 = 10;

const _: () = assert!(LOOK_EVERY.as_millis() + SETTLES_IN.as_millis() * (READINGS_MAX as u128) < 10_000);

/// A value that can be replaced while others use it. Reading takes no lock.
pub struct Renewable<T>(ArcSwap<T>);

impl<T> Renewable<T> {
    /// Creates it with an initial value.
    pub fn new(value: T) -> Self {
        Self(ArcSwap::from_pointee(value))
    }

    /// Returns the current value for a short time. Use [`Self::share`] to keep it across an `await`.
    pub fn get(&self) -> impl Deref<Target = Arc<T>> {
        self.0.load()
    }

    /// Returns the current value, which may be kept for any time.
    pub fn share(&self) -> Arc<T> {
        self.0.load_full()
    }

    /// Replaces the value.
    pub fn replace(&self, value: T) {
        self.0.store(Arc::new(value));
    }
}

/// Leaves out the value, since most are secret.
impl<T> fmt::Debug for Renewable<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Renewable(..)")
    }
}

/// Files that are in use, and the function that reloads them.
pub struct Renewal {
    name: String,
    files: Vec<PathBuf>,
    renew: Box<dyn Fn() -> Result<(), String> + Send + Sync>,
    /// The hash of the files at the last attempt.
    tried: Option<[u8; 32]>,
    /// The reason why the last attempt failed.
    failure: Option<String>,
}

impl fmt::Debug for Renewal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Renewal")
            .field("name", &self.name)
            .field("files", &self.files)
            .finish_non_exhaustive()
    }
}

impl Renewal {
    /// Calls `renew` whenever one of `files` has changed. `renew` makes `owner` use the new content, or returns what is wrong with it and
    /// changes nothing. `name` is the setting or the source, for logs and metrics. The renewal does not keep `owner` alive.
    pub fn new<T: Send + Sync + 'static>(
        name: impl Into<String>,
        files: Vec<PathBuf>,
        owner: &Arc<T>,
        renew: impl Fn(&T) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        let owner = Arc::downgrade(owner);
        let renew = Box::new(move || owner.upgrade().map_or(Ok(()), |owner| renew(&owner)));
        Self { name: name.into(), files, renew, tried: None, failure: None }
    }

    /// Checks the files, and reloads them if they have changed or if the last attempt failed.
    fn reload_if_changed(&mut self) {
        if self.tried == Some(self.hash_files()) && self.failure.is_none() {
            return;
        }
        let found = read_until_stable(|| self.hash_files());
        // The first check only finds files that were replaced since the start, which is rare.
        let is_first = self.tried.replace(found).is_none();
        variables::reload_if_among(&self.files);
        match (self.renew)() {
            Ok(()) => {
                self.failure = None;
                if !is_first {
                    telemetry::count_renewal(&self.name, true);
                    tracing::info!(name = self.name, "files reloaded");
                }
            }
            Err(why) => {
                telemetry::count_renewal(&self.name, false);
                if self.failure.as_ref() != Some(&why) {
                    tracing::error!(
                        name = self.name,
                        "cannot reload files, still using the previous ones: {why}"
                    );
                    self.failure = Some(why);
                }
            }
        }
    }

    fn hash_files(&self) -> [u8; 32] {
        let mut hash = Sha256::new();
        for file in &self.files {
            match std::fs::read(file) {
                Ok(bytes) => hash.update(Sha256::digest(bytes)),
                Err(error) => hash.update(error.to_string()),
            }
        }
        hash.finalize().into()
    }
}

/// Reads until two readings in a row agree, so that a file is not used while it is being written.
fn read_until_stable<R: PartialEq>(mut read: impl FnMut() -> R) -> R {
    let mut last = read();
    for _ in 0..READINGS_MAX {
        std::thread::sleep(SETTLES_IN);
        let before = std::mem::replace(&mut last, read());
        if before == last {
            break;
        }
    }
    last
}

/// Checks the files of `renewals` every few seconds, and at once when `now` is notified, until `stop`.
pub async fn keep_fresh(mut renewals: Vec<Renewal>, now: Arc<Notify>, mut stop: watch::Receiver<bool>) {
    renewals.retain(|renewal| !renewal.files.is_empty());
    telemetry::register_access(renewals.iter().map(|renewal| &*renewal.name));
    loop {
        tokio::select! {
            () = tokio::time::sleep(LOOK_EVERY) => {}
            () = now.notified() => {}
            _ = stop.wait_for(|stop| *stop) => return,
        }
        let looked = tokio::task::spawn_blocking(move || {
            renewals.iter_mut().for_each(Renewal::reload_if_changed);
            renewals
        });
        match looked.await {
            Ok(back) => renewals = back,
            Err(error) => {
                return tracing::error!(%error, "reloading of files has stopped; restart the node to use new ones");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A number in a file, as its user has it.
    fn number(path: &std::path::Path) -> (Arc<Renewable<u32>>, Renewal) {
        let (number, file) = (Arc::new(Renewable::new(1)), path.to_owned());
        let renew = move |number: &Renewable<u32>| {
            let text = std::fs::read_to_string(&file).map_err(|error| error.to_string())?;
            number.replace(text.parse().map_err(|_none| "it is not a number".to_owned())?);
            Ok(())
        };
        let renewal = Renewal::new("number", vec![path.to_owned()], &number, renew);
        (number, renewal)
    }

    #[test]
    fn what_cannot_be_used_changes_nothing_until_it_is_put_right() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("number");
        let (number, mut renewal) = number(&path);
        for (text, is) in [("1", 1), ("2", 2), ("half", 2), ("", 2), ("3", 3)] {
            std::fs::write(&path, text).unwrap();
            renewal.reload_if_changed();
            assert_eq!(
                (**number.get(), renewal.failure.is_none()),
                (is, text.parse::<u32>().is_ok()),
                "{text}"
            );
        }
        std::fs::remove_file(&path).unwrap();
        renewal.reload_if_changed();
        assert!(**number.get() == 3 && renewal.failure.is_some());
    }

    #[test]
    fn a_file_that_is_being_written_counts_when_it_is_whole() {
        let mut readings = ["", "47", "4711", "4711"].into_iter();
        assert_eq!(read_until_stable(|| readings.next().unwrap()), "4711");
        let mut restless = 0..;
        assert_eq!(read_until_stable(|| restless.next()), Some(READINGS_MAX), "it is tried in the end");
    }

    #[test]
    fn a_renewal_does_not_keep_its_owner_alive() {
        let (number, renewal) = number(std::path::Path::new("nowhere"));
        drop(number);
        assert_eq!((renewal.renew)(), Ok(()));
    }
}
