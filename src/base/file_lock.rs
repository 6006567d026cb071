//! A lock on a file or folder that can be taken again as soon as it is dropped.

use std::fs::{File, TryLockError};
use std::ops::Deref;

/// An open file whose lock is held until this is dropped.
#[derive(Debug)]
pub struct LockedFile(File);

impl LockedFile {
    /// Takes the only lock on `file`, without waiting.
    ///
    /// # Errors
    /// [`TryLockError::WouldBlock`] if it has any other lock.
    pub fn try_exclusive(file: File) -> Result<Self, TryLockError> {
        file.try_lock().map(|()| Self(file))
    }

    /// Takes a lock that other readers can share, without waiting.
    ///
    /// # Errors
    /// [`TryLockError::WouldBlock`] if it has an exclusive lock.
    pub fn try_shared(file: File) -> Result<Self, TryLockError> {
        file.try_lock_shared().map(|()| Self(file))
    }
}

impl Deref for LockedFile {
    type Target = File;

    fn deref(&self) -> &File {
        &self.0
    }
}

impl Drop for LockedFile {
    fn drop(&mut self) {
        // Closing is not enough: a child process that another thread is starting shares the file, and with it the lock.
        let _ = self.0.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lock_ends_though_a_starting_child_shares_the_file() {
        for lock in [LockedFile::try_exclusive, LockedFile::try_shared] {
            let place = tempfile::NamedTempFile::new().unwrap();
            let locked = lock(File::open(place.path()).unwrap()).unwrap();
            let _inherited = locked.try_clone().unwrap();
            assert!(place.as_file().try_lock().is_err());
            drop(locked);
            place.as_file().try_lock().unwrap();
        }
    }
}
