//! Calls each parser as the program does, and checks what must hold for all that it accepts.

use std::io::{Cursor, Write as _};
use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use syncline_audit::AuditPublicKey;
use syncline_formats::statement::{BookingDay, StatementError};
use syncline_formats::{BodyFormat, Dialect, FormatKind, MemberOrder};
use syncline_ingress::unpack::{NamedFile, Unpacker, WantedData};
use syncline_journal::archive::EntityBundle;
use syncline_model::value::Value;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

/// Maximum size of a body, in bytes.
const SIZE_MAX: usize = 64 * 1024;

/// Maximum size of all that is unpacked from a file, in bytes.
const UNPACKED_MAX: usize = 1 << 20;

/// Parses a body and, if that succeeds, checks that its serialized form parses too.
pub fn read_again(kind: FormatKind, bytes: &[u8]) -> bool {
    let format = BodyFormat::of(kind);
    let Ok(read) = format.read(bytes, SIZE_MAX, None) else { return false };
    let Ok(written) = format.write(&read.value, &MemberOrder::default()) else { return true };
    if kind == FormatKind::Csv {
        return true; // The separator is guessed, so the written text may parse differently.
    }
    let again = format.read(&written, usize::MAX, None);
    let again = again.unwrap_or_else(|error| panic!("{error}: {:?}", String::from_utf8_lossy(&written)));
    if kind == FormatKind::Json {
        assert_eq!(again.value, read.value);
    }
    true
}

/// Splits a body into documents. Each valid one must parse the same on its own, and receipts must be writable.
pub fn divide_again(kind: FormatKind, bytes: &[u8]) -> bool {
    let format = BodyFormat::of(kind);
    let Ok(messages) = format.split_documents(bytes, SIZE_MAX) else { return false };
    for message in messages {
        if message.is_receipt {
            let kind = if kind == FormatKind::X12 { "997" } else { "CONTRL" };
            let envelope = [
                ("type", kind),
                ("sender", "A"),
                ("receiver", "B"),
                ("control", "1"),
                ("time", "2026-12-23"),
            ];
            let envelope = Value::map(envelope.map(|(name, text)| (name, Value::from(text))));
            let document = message.value.get("document").cloned().unwrap_or_default();
            let _either = format.write(
                &Value::map([("envelope", envelope), ("document", document)]),
                &MemberOrder::default(),
            );
        } else if message.fault.is_none() {
            let again = format.read(&message.bytes, usize::MAX, None);
            let again = again
                .unwrap_or_else(|error| panic!("{error}: {:?}", String::from_utf8_lossy(&message.bytes)));
            assert_eq!(again.value.get("document"), message.value.get("document"));
        }
    }
    true
}

/// Reads a statement, and takes in each of its days.
pub(crate) fn read_statement(bytes: &[u8]) -> bool {
    let file = match BodyFormat::of(FormatKind::Statement).read_statement_file(bytes, None, None) {
        Ok(file) => file,
        Err(StatementError::UnknownLayout(proposal)) => return proposal.to_yaml("bank").is_empty(),
        Err(_) => return false,
    };
    for statement in file.statements.iter().chain(&file.failed) {
        for part in statement.split_days() {
            let outcome = BookingDay::default().recognize(&part);
            let _record = outcome.to_record();
            outcome.into_lines().for_each(drop);
        }
    }
    true
}

/// Reads a JSON Web Token. JSON becomes its header and its claims, so that damage gets past Base64.
pub fn read_token(bytes: &[u8]) -> bool {
    let token = if bytes.starts_with(b"{") {
        let part = URL_SAFE_NO_PAD.encode(bytes);
        format!("{part}.{part}.AAAA")
    } else {
        String::from_utf8_lossy(bytes).into_owned()
    };
    syncline_connector::fuzz::read_id_token(&token) & syncline_ingress::fuzz::read_sender_token(&token)
}

/// Opens a packed file. XML becomes the sheet of a workbook, so that damage gets past the checksums of ZIP.
pub(crate) fn unpack(bytes: &[u8]) -> bool {
    let content = Bytes::from(if bytes.starts_with(b"<") { build_workbook(bytes) } else { bytes.to_vec() });
    let kind = if bytes.starts_with(b"%PDF") { FormatKind::Xml } else { FormatKind::Csv };
    let file = NamedFile { name: "file".to_owned(), content };
    Unpacker::new(UNPACKED_MAX).open(file, &WantedData { kind, dialect: Dialect::default() }).is_ok()
}

fn build_workbook(sheet: &[u8]) -> Vec<u8> {
    const TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let link = |kind: &str, target: &str| {
        format!(
            r#"<Relationships><Relationship Id="r" Type="{TYPES}/{kind}" Target="{target}"/></Relationships>"#
        )
    };
    let book = format!(
        r#"<workbook xmlns:r="{TYPES}"><sheets><sheet name="A" sheetId="1" r:id="r"/></sheets></workbook>"#
    );
    let styles = r#"<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/></numFmts>
        <cellXfs><xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="164"/></cellXfs></styleSheet>"#;
    let parts: [(&str, Vec<u8>); 6] = [
        ("_rels/.rels", link("officeDocument", "xl/workbook.xml").into()),
        ("xl/workbook.xml", book.into()),
        ("xl/_rels/workbook.xml.rels", link("worksheet", "worksheets/1.xml").into()),
        ("xl/styles.xml", styles.into()),
        ("xl/sharedStrings.xml", "<sst><si><t>article</t></si></sst>".into()),
        ("xl/worksheets/1.xml", sheet.into()),
    ];
    let mut packer = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in parts {
        let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
        packer.start_file(name, options).expect("the names differ");
        packer.write_all(&content).expect("memory is writable");
    }
    packer.finish().expect("memory is writable").into_inner()
}

/// Verifies a file of evidence, or an entity from a block of the archive.
pub(crate) fn read_archived(bytes: &[u8]) -> bool {
    static KEY: LazyLock<[AuditPublicKey; 1]> = LazyLock::new(|| {
        [AuditPublicKey::from_pem(include_bytes!("samples/evidence.pem")).expect("the sample is a key")]
    });
    if bytes.starts_with(b"PK") {
        return syncline_audit::verify(bytes, &*KEY).0.findings.is_empty();
    }
    let Some(bundle) = EntityBundle::decode(&Bytes::copy_from_slice(bytes)) else { return false };
    assert_eq!(EntityBundle::decode(&bundle.encode().into()).map(|again| again.tip()), Some(bundle.tip()));
    for row in bundle.list_index_rows() {
        let _either = syncline_journal::archive::decode_index_row(row);
    }
    for frame in bundle.list_records(0, usize::MAX) {
        let _either = syncline_base::codec::decode_record(&frame);
    }
    bundle.check().is_ok()
}
