use super::*;
use crate::read_files;

/// Returns a folder with copied files, and the changes that turn it into one with packages.
fn prepare() -> (tempfile::TempDir, FileChanges) {
    let home = tempfile::tempdir().unwrap();
    let old: [(&str, &[u8]); 3] = [
        ("company.yaml", b"roles: {}\r\n"),
        ("processes/a.yaml", b"title: M\xfcnchen"),
        ("README.md", b"old"),
    ];
    for (name, content) in old {
        replace(&home.path().join(name), content).unwrap();
    }
    let changes = [
        (".packages/a/package.yaml", Some("package: a")),
        ("README.md", None),
        ("company.yaml", Some("uses: {a: }\n")),
        ("processes/a.yaml", None),
        ("syncline.lock", Some("packages: {}")),
        ("tables/a.csv", Some("a\n")),
    ];
    (home, changes.map(|(name, text)| (name.to_owned(), text.map(Vec::from))).into())
}

/// Returns every file and folder below `folder`.
fn list_all(folder: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let paths = fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| list_all(&path).into_iter().chain([(path.clone(), fs::read(&path).ok())])).collect()
}

/// Makes `count` steps, and stops in the middle of the next.
fn interrupt(home: &Path, changes: &FileChanges, count: usize) {
    let writer = FolderWriter::open(home).unwrap();
    let steps = writer.list_steps(&read_files(home).unwrap(), changes).unwrap();
    for (name, content) in &steps[..count] {
        writer.put(name, content.as_deref()).unwrap();
    }
    replace(&home.join(&steps[count].0).with_file_name(DRAFT), b"half").unwrap();
}

#[test]
fn after_an_interruption_at_any_step_the_folder_reads_as_before_and_is_restored() {
    let (home, changes) = prepare();
    let (home, before, all) = (home.path(), read_files(home.path()).unwrap(), list_all(home.path()));
    for count in 0..changes.len() + 2 {
        interrupt(home, &changes, count);
        assert_eq!(read_files(home).unwrap(), before, "after {count} steps");
        FolderWriter::open(home).unwrap();
        assert_eq!(list_all(home), all, "after {count} steps");
    }
    FolderWriter::open(home).unwrap().write(&before, &changes).unwrap();
    FolderWriter::open(home).unwrap();
    assert!(changes.iter().all(|(name, content)| fs::read(home.join(name)).ok() == *content));
    assert!(!home.join("processes").exists() && !home.join(UNDO_FILE).exists());
}

#[test]
fn an_edit_after_an_interruption_is_kept() {
    let (home, changes) = prepare();
    interrupt(home.path(), &changes, changes.len());
    fs::write(home.path().join("company.yaml"), "roles: {mail: own}").unwrap();
    let seen = read_files(home.path()).unwrap();
    assert_eq!(seen["company.yaml"], "roles: {mail: own}");
    FolderWriter::open(home.path()).unwrap();
    assert_eq!(read_files(home.path()).unwrap(), seen);
}

#[test]
fn a_write_that_fails_changes_nothing() {
    let (home, changes) = prepare();
    fs::write(home.path().join("tables"), "a file in the place of a folder").unwrap();
    let (before, all) = (read_files(home.path()).unwrap(), list_all(home.path()));
    let error = FolderWriter::open(home.path()).unwrap().write(&before, &changes).unwrap_err();
    assert!(error.to_string().contains("tables/a.csv"), "{error}");
    assert_eq!(list_all(home.path()), all);
}

#[test]
fn a_second_writer_is_refused() {
    let (home, _) = prepare();
    let _first = FolderWriter::open(home.path()).unwrap();
    assert_eq!(FolderWriter::open(home.path()).unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
fn a_damaged_undo_file_is_reported() {
    let (home, _) = prepare();
    fs::write(home.path().join(UNDO_FILE), "[{").unwrap();
    assert!(read_files(home.path()).unwrap_err().to_string().contains("is damaged"));
    assert!(FolderWriter::open(home.path()).is_err());
}
