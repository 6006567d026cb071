//! Opens the files of an entity for download.

use syncline_actors::blob::BlobRef;
use syncline_actors::id::EntityId;
use syncline_api::Refusal;
use syncline_base::blobs::{BlobError, BlobStream};

use super::{OperationsService, to_refusal};

impl OperationsService {
    /// Streams a file that a field of the entity refers to. The hash alone gives no access, and neither does a masked field.
    pub(super) async fn stream_file(
        &self,
        id: &EntityId,
        hash: &str,
    ) -> Result<(BlobRef, BlobStream), Refusal> {
        let fields = self.mask().redact(&self.load_state(id).await?.fields);
        let file = BlobRef::find_all(&fields).into_iter().find(|file| file.hash == hash);
        let file = file.ok_or_else(|| Refusal::NotFound(format!("{id} has no such file")))?;
        self.blobs.check(id.region(), &file).await.map_err(|error| match error {
            BlobError::Missing(_) => Refusal::NotFound(error.to_string()),
            BlobError::Store(error) => to_refusal(&error),
        })?;
        let content = self.blobs.stream(id.region(), &file);
        Ok((file, content))
    }
}
