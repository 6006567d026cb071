//! Collects the content of a signed file, and compresses it part by part.

use std::mem::take;
use std::sync::Arc;

use syncline_api::{
    EvidenceFile, EvidenceManifest, EvidenceRecord, Refusal, TieOutReport, activity_csv_head,
    activity_csv_line, csv, write_tie_out_tables,
};
use syncline_audit::{ChainHead, Error, EvidenceWriter, name_part};
use syncline_console::render_evidence_part;

use super::Notary;

/// Number of entries or heads after which a part ends, so that a browser can open its report.
const PART_ROWS: usize = 10_000;

/// Size of the messages' data after which a part ends, in bytes.
const PART_BYTES: usize = 16 << 20;

/// Makes Excel read UTF-8.
const BYTE_ORDER_MARK: &str = "\u{feff}";

/// A signed file in the making.
pub(super) struct EvidenceParts {
    pub(super) manifest: EvidenceManifest,
    notary: Arc<Notary>,
    writer: EvidenceWriter,
    /// Number of parts that are written.
    written: usize,
    /// They come first in the report's first part.
    tie_outs: Vec<TieOutReport>,
    records: Vec<EvidenceRecord>,
    heads: Vec<ChainHead>,
    rows: usize,
    bytes: usize,
    /// The CSV lines of people's actions in all parts. Each begins with its time.
    actions: Vec<String>,
}

impl EvidenceParts {
    pub(super) fn new(notary: &Arc<Notary>, manifest: EvidenceManifest) -> Self {
        let (notary, writer) = (notary.clone(), EvidenceWriter::default());
        Self {
            manifest,
            notary,
            writer,
            written: 0,
            tie_outs: Vec::new(),
            records: Vec::new(),
            heads: Vec::new(),
            rows: 0,
            bytes: 0,
            actions: Vec::new(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.written == 0 && self.heads.is_empty() && self.records.is_empty() && self.tie_outs.is_empty()
    }

    pub(super) async fn add_tie_outs(&mut self, reports: Vec<TieOutReport>) -> Result<(), Refusal> {
        if reports.is_empty() {
            return Ok(());
        }
        let [rows, findings] =
            write_tie_out_tables(&reports).map(|table| format!("{BYTE_ORDER_MARK}{table}"));
        self.tie_outs = reports;
        self.write(move |writer| {
            writer.add("tie-out.csv", &rows).and_then(|()| writer.add("differences.csv", &findings))
        })
        .await
    }

    pub(super) async fn add_record(&mut self, record: EvidenceRecord) -> Result<(), Refusal> {
        if self.rows >= PART_ROWS || self.bytes >= PART_BYTES {
            self.write_report(true).await?;
        }
        for one in &record.entries {
            self.rows += 1;
            self.bytes += one.entry.data.as_ref().map_or(0, |data| data.get().len());
            self.actions.extend(one.action.as_ref().map(activity_csv_line));
        }
        self.heads.extend(record.entries.last().map(|last| ChainHead {
            record: record.id.clone(),
            seq: last.entry.seq,
            at: last.entry.at.clone(),
            hash: last.hash.clone(),
        }));
        self.records.push(record);
        Ok(())
    }

    pub(super) async fn add_head(&mut self, head: ChainHead) -> Result<(), Refusal> {
        self.heads.push(head);
        if self.heads.len() >= PART_ROWS { self.write_heads().await } else { Ok(()) }
    }

    /// Writes the last part of the report, and the actions of all parts.
    pub(super) async fn finish_report(&mut self) -> Result<(), Refusal> {
        self.write_report(false).await?;
        self.actions.sort();
        let actions = [BYTE_ORDER_MARK, &activity_csv_head(), &take(&mut self.actions).concat()].concat();
        self.write(move |writer| writer.add("activity.csv", &actions)).await
    }

    pub(super) async fn sign(mut self) -> Result<EvidenceFile, Refusal> {
        if !self.heads.is_empty() {
            self.write_heads().await?;
        }
        let Self { manifest, notary, writer, .. } = self;
        let name = format!(
            "{:.120}.zip",
            manifest.title.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-")
        );
        let sign = move |notary: &Notary| {
            writer.sign(&manifest, &notary.load_key()?).map_err(|error| error.to_string())
        };
        Ok(EvidenceFile { name, content: notary.run(sign).await?.into() })
    }

    async fn write_report(&mut self, has_more: bool) -> Result<(), Refusal> {
        let (records, manifest, part) = (take(&mut self.records), self.manifest.clone(), self.written + 1);
        let tie_outs = take(&mut self.tie_outs);
        (self.rows, self.bytes) = (0, 0);
        let write = move |writer: &mut EvidenceWriter| {
            let next = has_more.then(|| name_part("report.html", part + 1));
            writer.add(
                &name_part("report.html", part),
                &render_evidence_part(&manifest, &tie_outs, &records, next.as_deref()),
            )?;
            writer.add(&name_part("entries.csv", part), &render_csv(&records))?;
            writer.add_entries(
                part,
                records.iter().flat_map(|record| &record.entries).map(|one| (&*one.id, one)),
            )
        };
        self.write(write).await?;
        self.write_heads().await
    }

    /// Writes the heads, which end a part.
    async fn write_heads(&mut self) -> Result<(), Refusal> {
        self.written += 1;
        let (heads, part) = (take(&mut self.heads), self.written);
        self.write(move |writer| writer.add_heads(part, &heads)).await
    }

    async fn write(
        &mut self,
        add: impl FnOnce(&mut EvidenceWriter) -> Result<(), Error> + Send + 'static,
    ) -> Result<(), Refusal> {
        let mut writer = take(&mut self.writer);
        self.writer = self
            .notary
            .run(move |_| add(&mut writer).map(|()| writer).map_err(|error| error.to_string()))
            .await?;
        Ok(())
    }
}

fn render_csv(records: &[EvidenceRecord]) -> String {
    let mut text = format!("{BYTE_ORDER_MARK}record,entry,at,from,message,verdict,state,changes,hash\n");
    for record in records {
        for one in &record.entries {
            let entry = &one.entry;
            let (seq, changes) = (entry.seq.to_string(), entry.changes.join("; "));
            let cells =
                [&record.id, &seq, &entry.at, &entry.source, &entry.name, &entry.verdict, &entry.status];
            csv::write_row(&mut text, cells.into_iter().chain([&changes, &one.hash]));
        }
    }
    text
}
