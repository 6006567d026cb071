//! Imports or previews a table whose columns have got their fields from the importer.

use bytes::Bytes;
use syncline_base::guard::Principal;
use syncline_base::problem::Refusal;
use syncline_formats::sheet::{RecordKind, RecordTable, Sheet, TableField};
use syncline_formats::statement::LineFate;
use syncline_model::class::{Latency, ServiceClass};
use syncline_model::people::{ActionKind, sender};

use super::{BatchParameters, Import, PART, RowReader};
use crate::Ingress;
use crate::pipeline::fate::Fate;
use crate::pipeline::feed::FeedSender;
use crate::rows::{Row, RowFormat};
use crate::source::SourceDef;
use crate::source::columns::ReadColumns;

/// The events that the packages' sources send for their rows. Only these are known to take days and numbers in our notation.
const KINDS: [(&str, RecordKind); 3] = [
    ("listing.row", RecordKind::Staff),
    ("bill.reported", RecordKind::Bills),
    ("supplier.reported", RecordKind::Suppliers),
];

fn to_row<'c>(line: u64, cells: impl Iterator<Item = &'c String>) -> Row {
    let cells = cells.map(|cell| Some(cell.clone()).filter(|cell| !cell.is_empty())).collect();
    Row { line, raw: Bytes::new(), cells, fault: None }
}

impl SourceDef {
    /// Returns the fields of its rows. A source that may read any column also gets those that `sheet` names.
    #[doc(hidden)]
    pub fn list_table_fields(&self, sheet: Option<&Sheet<'_>>) -> Vec<TableField> {
        let Some(message) = self.batch.as_ref().map(|batch| &batch.message.value) else { return Vec::new() };
        let sends = |event: &str| {
            self.messages
                .get(message)
                .is_some_and(|rule| rule.send.iter().any(|send| send.name.value == event))
        };
        let kind = KINDS.iter().find(|(event, _)| sends(event)).map(|(_, kind)| *kind);
        let (mut fields, read) =
            (kind.map_or_default(RecordKind::list_fields), ReadColumns::find(self, message));
        let own = sheet.filter(|_| read.may_read_any && kind.is_none()).map_or_default(Sheet::list_names);
        for name in read.names.iter().chain(&own) {
            if !TableField::is_name(&fields, name) {
                let mut label = name.replace('_', " ");
                label.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
                fields.push(TableField::new(name, &label, false));
            }
        }
        fields
    }
}

impl Ingress {
    /// Imports or previews the rows of `table`, as a batch of the file with the id `file`. Returns the result of each, with its reason.
    ///
    /// # Errors
    /// There is no such source, `who` may not send to it, or the node is busy. It is safe to send the table again.
    #[doc(hidden)]
    pub async fn import_records(
        &self,
        who: &Principal,
        (source, file): (&str, &str),
        table: &RecordTable,
        is_preview: bool,
    ) -> Result<Vec<(LineFate, String)>, Refusal> {
        let receiver = self
            .receivers
            .get(source)
            .ok_or_else(|| Refusal::NotFound(format!("there is no source `{source}`")))?;
        self.rights.check(who, ActionKind::Send, source, None).await?;
        let format = Some(RowFormat::Csv { delimiter: b',' });
        let reader = RowReader::new(
            &receiver.source,
            BatchParameters { format, file: file.to_owned(), line: 1, message: None },
        );
        let reader = reader.map_err(|problem| Refusal::Malformed(problem.detail().to_owned()))?;
        let mut import =
            Import::new(self, receiver, sender::name(&receiver.source.name, &who.0).into(), reader);
        let names = to_row(1, table.fields.iter().map(|(name, _)| name));
        import.reader.header = Some(import.read_header(&names).map_err(Refusal::Malformed)?);
        let class = ServiceClass { latency: Latency::Batch, ..receiver.source.class };
        let (sender, mut results) = (FeedSender { name: &import.sender, by: Some(who) }, Vec::new());
        for part in table.rows.chunks(PART) {
            let (mut pieces, mut faults) = (Vec::new(), Vec::new());
            for (line, cells) in part {
                let piece = cells
                    .as_ref()
                    .map_err(String::clone)
                    .and_then(|cells| import.parse_row(to_row(*line, cells.iter())));
                faults.push(piece.map(|piece| pieces.push(piece)).err());
            }
            let fates = if is_preview {
                tokio::task::yield_now().await;
                Box::pin(self.try_feed(receiver, sender, &pieces, class)).await
            } else {
                Box::pin(self.feed(receiver, sender, &pieces, class)).await
            };
            let mut fates = fates.map_err(|what| Refusal::Busy { what, retry_after: 1 })?.into_iter();
            results.extend(faults.into_iter().map(|fault| {
                let (fate, why) = fault.map_or_else(
                    || fates.next().expect("each piece has a fate"),
                    |why| (Fate::Refused, Some(why)),
                );
                let fate = match fate {
                    Fate::Accepted => LineFate::UnderWay,
                    Fate::Duplicate => LineFate::Known,
                    Fate::Ignored => LineFate::Ignored,
                    Fate::Quarantined => LineFate::Held,
                    Fate::Rejected | Fate::Refused => LineFate::Refused,
                };
                (fate, why.unwrap_or_default())
            }));
        }
        let stored = results.iter().filter(|(fate, _)| *fate != LineFate::Refused).count();
        if stored > 0 && !is_preview {
            self.rights.audit_upload(who, source, stored as u64).await;
        }
        Ok(results)
    }
}
