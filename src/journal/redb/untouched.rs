//! A copy-on-write view of a file: redb can open and change it, and the file stays as it is.

use std::collections::BTreeMap;
use std::fs::{File, TryLockError};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use ::redb::StorageBackend;
use parking_lot::{Mutex, MutexGuard};
use syncline_base::file_lock::LockedFile;

const PAGE: usize = 4096;

/// A file whose bytes on disk never change, whatever a database does with it, so that a damaged store can be opened and still serves as
/// evidence.
///
/// It reads as zeros beyond its end, because the database library stops at the first read error, and a damaged page may point anywhere.
#[derive(Debug)]
pub(super) struct CopyOnWriteFile {
    file: LockedFile,
    written: Mutex<PageOverlay>,
}

#[derive(Debug)]
struct PageOverlay {
    length: u64,
    /// Length up to which the original bytes are valid: the file may have been cut and extended again.
    original: u64,
    pages: BTreeMap<u64, Box<[u8; PAGE]>>,
}

impl CopyOnWriteFile {
    /// Opens the file for reading, and locks it against processes that would write to it.
    ///
    /// # Errors
    /// [`io::ErrorKind::ResourceBusy`] if another process has it open for writing.
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let file = LockedFile::try_shared(File::open(path)?).map_err(|error| match error {
            TryLockError::WouldBlock => io::ErrorKind::ResourceBusy.into(),
            TryLockError::Error(error) => error,
        })?;
        let length = file.metadata()?.len();
        let written = Mutex::new(PageOverlay { length, original: length, pages: BTreeMap::new() });
        Ok(Self { file, written })
    }

    fn lock(&self) -> MutexGuard<'_, PageOverlay> {
        self.written.lock()
    }

    /// Reads from the file itself; zeros beyond its end.
    fn read_original(&self, original: u64, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let there = usize::try_from(original.saturating_sub(offset)).unwrap_or(usize::MAX).min(out.len());
        let (there, behind) = out.split_at_mut(there);
        behind.fill(0);
        self.file.read_exact_at(there, offset)
    }
}

impl StorageBackend for CopyOnWriteFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.lock().length)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let written = self.lock();
        let end = offset + out.len() as u64;
        self.read_original(written.original, offset, out)?;
        let first = offset / PAGE as u64;
        for (number, page) in written.pages.range(first..end.div_ceil(PAGE as u64)) {
            let start = number * PAGE as u64;
            let (from, to) = (start.max(offset), (start + PAGE as u64).min(end));
            out[to_buffer_offset(from, offset)..to_buffer_offset(to, offset)]
                .copy_from_slice(&page[to_buffer_offset(from, start)..to_buffer_offset(to, start)]);
        }
        Ok(())
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        let mut written = self.lock();
        written.original = written.original.min(length);
        written.length = length;
        written.pages.split_off(&length.div_ceil(PAGE as u64));
        if let Some(last) = written.pages.get_mut(&(length / PAGE as u64)) {
            last[to_buffer_offset(length, length / PAGE as u64 * PAGE as u64)..].fill(0); // as if it had grown again
        }
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let mut written = self.lock();
        let end = offset + data.len() as u64;
        if end > written.length {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        for number in offset / PAGE as u64..end.div_ceil(PAGE as u64) {
            let start = number * PAGE as u64;
            if !written.pages.contains_key(&number) {
                let mut page = Box::new([0; PAGE]);
                self.read_original(written.original, start, &mut page[..])?;
                written.pages.insert(number, page);
            }
            let page = written.pages.get_mut(&number).expect("it is there now");
            let (from, to) = (start.max(offset), (start + PAGE as u64).min(end));
            page[to_buffer_offset(from, start)..to_buffer_offset(to, start)]
                .copy_from_slice(&data[to_buffer_offset(from, offset)..to_buffer_offset(to, offset)]);
        }
        Ok(())
    }
}

fn to_buffer_offset(place: u64, start: u64) -> usize {
    usize::try_from(place - start).expect("it is within a buffer")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[derive(Debug, Clone)]
    enum Step {
        Write(u64, Vec<u8>),
        Length(u64),
    }

    fn steps() -> impl Strategy<Value = Vec<Step>> {
        let write = (0..20_000_u64, prop::collection::vec(any::<u8>(), 0..9_000));
        let step = prop_oneof![
            write.prop_map(|(offset, data)| Step::Write(offset, data)),
            (0..24_000_u64).prop_map(Step::Length)
        ];
        prop::collection::vec(step, 0..12)
    }

    #[test]
    fn the_lock_ends_with_the_view_though_a_starting_child_shares_the_file() {
        let store = tempfile::NamedTempFile::new().unwrap();
        let view = CopyOnWriteFile::open(store.path()).unwrap();
        let _inherited = view.file.try_clone().unwrap();
        assert!(store.as_file().try_lock().is_err());
        drop(view);
        store.as_file().try_lock().unwrap();
    }

    proptest! {
        #[test]
        fn it_reads_as_if_it_were_written_and_is_not(original in prop::collection::vec(any::<u8>(), 0..15_000), steps in steps()) {
            let place = tempfile::tempdir().unwrap();
            let path = place.path().join("file");
            std::fs::write(&path, &original).unwrap();
            let file = CopyOnWriteFile::open(&path).unwrap();
            let mut model = original.clone();
            for step in steps {
                match step {
                    Step::Write(offset, data) => {
                        let start = usize::try_from(offset).unwrap();
                        let fits = start + data.len() <= model.len();
                        prop_assert_eq!(file.write(offset, &data).is_ok(), fits);
                        if fits {
                            model[start..start + data.len()].copy_from_slice(&data);
                        }
                    }
                    Step::Length(length) => {
                        file.set_len(length).unwrap();
                        model.resize(usize::try_from(length).unwrap(), 0);
                    }
                }
                let mut read = vec![1; model.len()];
                file.read(0, &mut read).unwrap();
                prop_assert_eq!(&read, &model);
            }
            prop_assert_eq!(std::fs::read(&path).unwrap(), original);
        }
    }
}
