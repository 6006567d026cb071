//! Writes a file under a temporary name and then renames it, so that no reader sees a partial file.

use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::store::{FileError, FileStore, join};

/// Writes `content` to `path`, and replaces a file that is there. Returns its path and its bytes.
pub(crate) async fn write(store: &dyn FileStore, path: &str, content: &[u8]) -> Result<String, FileError> {
    let (folder, name) = path.rsplit_once('/').unwrap_or((".", path));
    if name.is_empty() {
        return Err(FileError::Invalid("the path names a folder, not a file".to_owned()));
    }
    // A repeated call uses the same name again, so that nothing is left over; another content has another one.
    let hash = hex::encode(&Sha256::digest(content)[..4]);
    let unfinished = join(if folder.is_empty() { "/" } else { folder }, &format!(".{name}.{hash}.part"));
    let written = match store.write(&unfinished, content).await {
        Ok(()) => store.rename(&unfinished, path).await,
        failed => failed,
    };
    if let Err(error) = written {
        let _ = store.remove(&unfinished).await;
        return Err(match error {
            FileError::Missing(_) => {
                FileError::Missing(format!("there is no folder {folder}: create it, or correct the path"))
            }
            error => error,
        });
    }
    Ok(json!({"path": path, "bytes": content.len()}).to_string())
}
