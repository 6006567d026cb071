use std::path::Path;

use super::*;
use crate::folder::client::LocalFolders;
use crate::shared::files::store::FileStore;

fn rules() -> FolderRules {
    FolderRules {
        files: "*.csv".to_owned(),
        settled_ms: 50,
        archive: Some("archive".to_owned()),
        is_hashed: true,
        ..FolderRules::default()
    }
}

async fn take_part(
    folder: &Path,
    rules: &FolderRules,
    cursor: Option<FolderCursor>,
    seen: &SeenFiles,
) -> FolderPart {
    let path = folder.to_str().unwrap();
    let watched = WatchedFolder { store: &LocalFolders, address: path, path, rules, seen };
    watched.take(cursor).await.unwrap()
}

fn after(part: &FolderPart, progress: FileProgress) -> FolderCursor {
    FolderCursor { file: part.file.clone().unwrap(), progress, offset: 0, line: 1 }
}

fn name(part: &FolderPart) -> Option<&str> {
    part.file.as_ref().map(|file| file.name.as_str())
}

#[tokio::test]
async fn files_are_read_in_turn_and_archived_only_after_they_are_stored() {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [("b.csv", "2"), ("a.csv", "1"), ("a.txt", "x"), (".c.csv", "x")] {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    std::os::unix::fs::symlink("/etc/hostname", folder.path().join("link.csv")).unwrap();
    let rules = || FolderRules { order: Some(FileOrder::Name), ..rules() };
    let seen = SeenFiles::default();
    let first = take_part(folder.path(), &rules(), None, &seen).await;
    assert_eq!((name(&first), first.waiting, first.is_last), (Some("a.csv"), Some(2), true));
    assert!(folder.path().join("a.csv").exists(), "nothing of it is stored yet");
    let second = take_part(folder.path(), &rules(), Some(after(&first, FileProgress::Stored)), &seen).await;
    assert_eq!((name(&second), second.waiting), (Some("b.csv"), Some(1)));
    assert!(folder.path().join("archive/a.csv").exists() && !folder.path().join("a.csv").exists());
    // The call is repeated after a crash; the file of the same name is another one.
    std::fs::write(folder.path().join("a.csv"), "new").unwrap();
    let again = take_part(folder.path(), &rules(), Some(after(&first, FileProgress::Stored)), &seen).await;
    assert_eq!(name(&again), Some("b.csv"));
    assert_eq!(std::fs::read_to_string(folder.path().join("a.csv")).unwrap(), "new");
    let last = take_part(folder.path(), &rules(), Some(after(&second, FileProgress::Left)), &seen).await;
    assert_eq!((name(&last), last.waiting), (None, Some(2)));
    assert!(folder.path().join("b.csv").exists(), "what cannot be read stays");
}

#[tokio::test(start_paused = true)]
async fn a_file_that_is_still_written_is_left_alone() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.csv");
    std::fs::write(&path, "1").unwrap();
    let writer = tokio::spawn(async move {
        for length in 2..8 {
            tokio::time::sleep(Duration::from_millis(30)).await;
            std::fs::write(&path, "1".repeat(length)).unwrap();
        }
    });
    let seen = SeenFiles::default();
    assert_eq!(name(&take_part(folder.path(), &rules(), None, &seen).await), None);
    writer.await.unwrap();
    let part = take_part(folder.path(), &rules(), None, &seen).await;
    assert_eq!(STANDARD.decode(part.data).unwrap(), b"1111111");
}

#[tokio::test]
async fn a_marker_says_that_a_file_is_complete_and_goes_with_it() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a.csv"), "1").unwrap();
    let rules =
        FolderRules { marker: Some(".ok".to_owned()), archive: None, files: "*".to_owned(), ..rules() };
    let seen = SeenFiles::default();
    assert_eq!(name(&take_part(folder.path(), &rules, None, &seen).await), None);
    std::fs::write(folder.path().join("a.csv.ok"), "").unwrap();
    let part = take_part(folder.path(), &rules, None, &seen).await;
    assert_eq!(name(&part), Some("a.csv"));
    take_part(folder.path(), &rules, Some(after(&part, FileProgress::Stored)), &seen).await;
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
}

#[tokio::test]
async fn names_match_in_any_letter_case_and_other_files_are_named() {
    let folder = tempfile::tempdir().unwrap();
    for name in ["ORDERS.CSV", "ORDERS.CSV.OK", "orders.txt", "~$orders.csv", ".hidden"] {
        std::fs::write(folder.path().join(name), "1").unwrap();
    }
    let (rules, seen) = (FolderRules { marker: Some(".ok".to_owned()), ..rules() }, SeenFiles::default());
    let part = take_part(folder.path(), &rules, None, &seen).await;
    assert_eq!((name(&part), part.waiting), (Some("ORDERS.CSV"), Some(1)));
    let last = take_part(folder.path(), &rules, Some(after(&part, FileProgress::Stored)), &seen).await;
    assert_eq!((name(&last), &last.others[..]), (None, &["orders.txt".to_owned()][..]));
    assert!(!folder.path().join("ORDERS.CSV.OK").exists());
}

#[test]
fn an_archived_file_never_replaces_another() {
    assert_eq!(add_to_name("stock.csv", "1f"), "stock.1f.csv");
    assert_eq!(add_to_name("stock", "1f"), "stock.1f");
}

#[tokio::test]
async fn an_older_file_is_read_first_whatever_its_name() {
    let folder = tempfile::tempdir().unwrap();
    for (name, second) in [("prices-9.csv", 1), ("prices-10.csv", 2), ("prices-11.csv", 2)] {
        let file = std::fs::File::create(folder.path().join(name)).unwrap();
        file.set_modified(std::time::UNIX_EPOCH + Duration::from_secs(second)).unwrap();
    }
    let (seen, mut cursor) = (SeenFiles::default(), None);
    for expected in ["prices-9.csv", "prices-10.csv", "prices-11.csv"] {
        let part = take_part(folder.path(), &rules(), cursor, &seen).await;
        assert_eq!(name(&part), Some(expected));
        cursor = Some(after(&part, FileProgress::Left));
    }
    assert_eq!(name(&take_part(folder.path(), &rules(), cursor, &seen).await), None);
}

/// Local folders in which `a.csv` may not be read. Permissions would not stop a test that runs as root.
#[derive(Debug)]
struct GuardedFolders;

#[async_trait::async_trait]
impl FileStore for GuardedFolders {
    async fn list(&self, folder: &str) -> Result<Vec<FileEntry>, FileError> {
        LocalFolders.list(folder).await
    }

    async fn find(&self, path: &str) -> Result<Option<FileEntry>, FileError> {
        LocalFolders.find(path).await
    }

    async fn read(&self, path: &str, offset: u64, length: usize) -> Result<Vec<u8>, FileError> {
        if path.ends_with("/a.csv") {
            return Err(FileError::Denied("not permitted".to_owned()));
        }
        LocalFolders.read(path, offset, length).await
    }

    async fn write(&self, path: &str, content: &[u8]) -> Result<(), FileError> {
        LocalFolders.write(path, content).await
    }

    async fn rename(&self, from: &str, to: &str) -> Result<(), FileError> {
        LocalFolders.rename(from, to).await
    }

    async fn remove(&self, path: &str) -> Result<(), FileError> {
        LocalFolders.remove(path).await
    }

    async fn create_folder(&self, path: &str) -> Result<(), FileError> {
        LocalFolders.create_folder(path).await
    }
}

#[tokio::test]
async fn a_file_without_permission_is_reported_and_stops_no_other() {
    let folder = tempfile::tempdir().unwrap();
    for name in ["a.csv", "b.csv"] {
        std::fs::write(folder.path().join(name), "1").unwrap();
    }
    let (path, rules, seen) = (folder.path().to_str().unwrap(), &rules(), &SeenFiles::default());
    let watched = WatchedFolder { store: &GuardedFolders, address: path, path, rules, seen };
    let first = watched.take(None).await.unwrap();
    assert_eq!((name(&first), first.denied.as_deref()), (Some("a.csv"), Some("not permitted")));
    let second = watched.take(Some(after(&first, FileProgress::Left))).await.unwrap();
    assert_eq!((name(&second), &second.denied), (Some("b.csv"), &None));
}
