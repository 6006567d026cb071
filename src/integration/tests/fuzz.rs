//! Fuzzes every parser of external input. None may panic, and whatever parses must survive a round trip.
//!
//! The seeds in the folder `fuzz` are mutated by a generator with a fixed seed (`FUZZ_SEED`), 200 times for each
//! parser. When an input finds a fault, add it to the seeds of its parser, between lines of `====`.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use syncline_actors::document::{self, Reader};
use syncline_actors::expr::{Expr, Names, Scope};
use syncline_actors::format::{BodyFormat, FileRows, FormatKind};
use syncline_actors::retry::parse_retry_time;
use syncline_actors::table::Table;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::unpack::{pack_gzip, unpack};
use syncline_connector::fuzz::{read_digest_challenge, read_private_key};
use syncline_fuzz::{divide_again, read_again, read_token};
use syncline_ingress::fuzz::{read_cloud_events, read_public_key, read_web_key};
use syncline_integration::import::{ApiDescription, ConnectorNames};

/// The number of mutations per run, unless `FUZZ_ROUNDS` is set.
const ROUNDS: u64 = 200;

/// Maximum size of an input, in bytes.
const SIZE_MAX: usize = 64 * 1024;

/// Maximum size of a key, a token or a header, in bytes. Longer ones cost time and find nothing new.
const SHORT_MAX: usize = 2048;

/// Fragments that tend to break parsers of any format.
const TRICKS: [&str; 36] = [
    "\0",
    "\u{feff}",
    "\r",
    "\r\n",
    "\n\n",
    "\t",
    "\"",
    "'",
    "\\",
    "\\u",
    "\\ud83d",
    "{",
    "}",
    "[",
    "]",
    "<",
    "</",
    "/>",
    "<![CDATA[",
    "]]>",
    "<!--",
    "<!DOCTYPE x [",
    "&",
    "&#0;",
    "&#x110000;",
    "&amp",
    "%",
    "%zz",
    "=",
    ";",
    ",",
    "- ",
    ": ",
    "1e999999999",
    "-0.0",
    "99999999999999999999999999999999999999999",
];

/// A fuzz target for one kind of input. It may reject the input, but must not panic.
type Target = fn(&[u8], &mut StdRng);

#[test]
fn damaged_json_is_read_or_refused() {
    fuzz(include_str!("fuzz/json"), |bytes, _| _ = read_again(FormatKind::Json, bytes));
}

#[test]
fn damaged_forms_are_read_or_refused() {
    fuzz(include_str!("fuzz/form"), |bytes, _| _ = read_again(FormatKind::Form, bytes));
}

#[test]
fn damaged_xml_is_read_or_refused() {
    fuzz(include_str!("fuzz/xml"), |bytes, _| _ = read_again(FormatKind::Xml, bytes));
}

#[test]
fn damaged_soap_is_read_or_refused() {
    fuzz(include_str!("fuzz/soap"), |bytes, _| _ = read_again(FormatKind::Soap, bytes));
}

#[test]
fn damaged_tables_are_read_or_refused() {
    fuzz(include_str!("fuzz/csv"), |bytes, _| _ = read_again(FormatKind::Csv, bytes));
}

#[test]
fn damaged_multipart_bodies_are_read_or_refused() {
    fuzz(include_str!("fuzz/multipart"), |bytes, _| _ = read_again(FormatKind::Multipart, bytes));
}

#[test]
fn damaged_bank_statements_are_read_or_refused() {
    fuzz(include_str!("fuzz/mt940"), |bytes, _| _ = read_again(FormatKind::Mt940, bytes));
    for seeds in [include_str!("fuzz/mt940"), include_str!("fuzz/camt")] {
        fuzz(seeds, |bytes, _| _ = read_again(FormatKind::Statement, bytes));
    }
}

#[test]
fn damaged_interchanges_are_read_or_refused() {
    fuzz(include_str!("fuzz/x12"), |bytes, _| _ = divide_again(FormatKind::X12, bytes));
    fuzz(include_str!("fuzz/edifact"), |bytes, _| _ = divide_again(FormatKind::Edifact, bytes));
}

#[test]
fn a_damaged_file_has_the_same_rows_however_its_bytes_arrive() {
    fuzz(include_str!("fuzz/csv"), |bytes, random| {
        let whole = rows(bytes, usize::MAX);
        assert_eq!(rows(bytes, random.random_range(1..50)), whole);
    });
}

#[test]
fn damaged_packed_bodies_are_unpacked_or_refused() {
    let gzip = pack_gzip(include_bytes!("fuzz/json"));
    // Without its header of ten bytes, gzip is bare deflate.
    fuzz_bytes(&[&gzip[..], &gzip[10..]], &|bytes, _| {
        for coding in ["gzip", "deflate"] {
            assert!(unpack(coding, bytes, SIZE_MAX).unwrap_or_default().len() <= SIZE_MAX);
        }
    });
}

#[test]
fn damaged_attachments_are_detached_or_refused() {
    let format: BodyFormat = serde_json::from_str(r#"{"kind": "soap", "blobs": ["file"]}"#).unwrap();
    // The file has plain line breaks, so that editors keep it as it is.
    fuzz_with(&include_str!("fuzz/mtom").replace('\n', "\r\n"), &|bytes, _| {
        let _either = format.detach(bytes, SIZE_MAX, Some("multipart/related; boundary=x"));
    });
}

#[test]
fn damaged_lookup_tables_are_read_or_refused() {
    fuzz(include_str!("fuzz/csv"), |bytes, _| {
        let _either = Table::parse("x", "x.csv", &String::from_utf8_lossy(bytes), &Reader::default());
    });
}

#[test]
fn damaged_times_and_headers_are_read_or_refused() {
    let sources = [
        "timestamp(text)",
        "duration(text)",
        "parse_time(text, 'epoch')",
        "parse_time(text, 'odata')",
        "parse_time(text, 'rfc2822')",
        "parse_time(text, '%d.%m.%Y %H:%M', 'Europe/Berlin')",
        "link(text, 'next')",
        "urldecode(text)",
    ];
    let names = Names::new(["text"]);
    let readers = sources.map(|source| Expr::compile(source, &names).unwrap());
    fuzz_with(include_str!("fuzz/texts"), &|bytes, _| {
        let text = String::from_utf8_lossy(bytes);
        let _either = parse_retry_time(&text, Timestamp(0));
        let text = Value::from(&*text);
        for reader in &readers {
            let _either = reader.eval(&Scope::new().with("text", &text));
        }
    });
}

#[test]
fn damaged_configuration_is_read_or_refused() {
    fuzz(include_str!("fuzz/yaml"), |bytes, _| {
        if let Ok(node) = document::parse("x.yaml", &String::from_utf8_lossy(bytes)) {
            assert!(serde_json::from_str::<&serde_json::value::RawValue>(&node.to_json()).is_ok());
        }
    });
}

#[test]
fn damaged_expressions_have_a_value_or_an_error() {
    let body = r#"{"id": "SO-1", "total": 10.50, "at": "2026-12-22T10:00:00Z", "lines": [{"sku": "A", "n": 2}, {"sku": "B"}], "no": null}"#;
    let (body, now) =
        (Value::from_json(body.as_bytes(), 1_000).unwrap(), Value::from("2026-12-22T10:00:00Z"));
    let names = Names::new(["body", "now"]);
    fuzz_with(include_str!("fuzz/expressions"), &|bytes, _| {
        if let Ok(expr) = Expr::compile(&String::from_utf8_lossy(bytes), &names) {
            let _either = expr.eval(&Scope::new().with("body", &body).with("now", &now));
        }
    });
}

#[test]
fn damaged_descriptions_of_soap_services_are_imported_or_refused() {
    import_damaged(include_str!("../../../tests/cli/accounting.wsdl"));
}

#[test]
fn damaged_api_descriptions_are_imported_or_refused() {
    import_damaged(include_str!("../../../tests/cli/books.openapi.yaml"));
}

#[test]
fn damaged_digest_challenges_are_read_or_refused() {
    fuzz_short(&split_seeds(include_str!("fuzz/digest")), &read_digest_challenge);
}

#[test]
fn damaged_keys_in_pem_are_read_or_refused() {
    fuzz_short(&split_seeds(include_str!("fuzz/pem")), &|bytes| {
        read_public_key(&String::from_utf8_lossy(bytes))
    });
}

#[test]
fn damaged_public_keys_in_der_are_read_or_refused() {
    fuzz_short(&[&include_bytes!("fuzz/public-key.der")[..]], &|der| read_public_key(&STANDARD.encode(der)));
}

#[test]
fn damaged_certificates_are_read_or_refused() {
    fuzz_short(&[&include_bytes!("fuzz/certificate.der")[..]], &|der| {
        read_public_key(&to_pem("CERTIFICATE", der))
    });
}

#[test]
fn damaged_private_keys_are_read_or_refused() {
    fuzz_short(&[&include_bytes!("fuzz/private-key.der")[..]], &|der| {
        read_private_key(&to_pem("PRIVATE KEY", der))
    });
}

#[test]
fn damaged_web_keys_are_read_or_refused() {
    fuzz_short(&split_seeds(include_str!("fuzz/jwk")), &read_web_key);
}

#[test]
fn damaged_tokens_are_read_or_refused() {
    fuzz_short(&split_seeds(include_str!("fuzz/jwt")), &read_token);
}

#[test]
fn damaged_cloud_events_are_read_or_refused() {
    fuzz_short(&split_seeds(include_str!("fuzz/cloudevents")), &|bytes| {
        read_cloud_events(&String::from_utf8_lossy(bytes))
    });
}

fn to_pem(label: &str, der: &[u8]) -> String {
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", STANDARD.encode(der))
}

/// Fuzzes a parser of short input, which must accept every seed.
fn fuzz_short(seeds: &[&[u8]], read: &dyn Fn(&[u8]) -> bool) {
    for seed in seeds {
        assert!(read(seed), "{}", String::from_utf8_lossy(seed));
    }
    fuzz_bytes(seeds, &|bytes, _| {
        read(&bytes[..bytes.len().min(SHORT_MAX)]);
    });
}

fn import_damaged(description: &str) {
    fuzz(description, |bytes, _| {
        let Ok(description) = ApiDescription::read("x.yaml", &String::from_utf8_lossy(bytes), &|_| None)
        else {
            return;
        };
        let names = ConnectorNames { name: "x".to_owned(), team: "x".to_owned() };
        let all: Vec<_> = description.operations().into_iter().map(|one| one.name).collect();
        // The generated connector must always be valid YAML, though its content may still be refused.
        if let Err(error) = description.to_connector(&names, &all) {
            assert!(!error.to_string().contains("is not YAML"), "{error}");
        }
    });
}

/// Returns the rows of a file that arrives in pieces of `size` bytes.
fn rows(bytes: &[u8], size: usize) -> Vec<String> {
    let mut reader = FileRows::new(None);
    let mut all = Vec::new();
    let mut take = |reader: &mut FileRows| {
        loop {
            match reader.next_row() {
                Ok(Some(row)) => all.push(format!("{row:?}")),
                Ok(None) => return true,
                Err(unclosed) => {
                    all.push(format!("{unclosed:?}"));
                    return false;
                }
            }
        }
    };
    for piece in bytes.chunks(size.min(bytes.len().max(1))) {
        reader.push(piece);
        if !take(&mut reader) {
            return all;
        }
    }
    reader.end();
    take(&mut reader);
    all
}

fn fuzz(seeds: &str, target: Target) {
    fuzz_with(seeds, &target);
}

fn fuzz_with(seeds: &str, target: &dyn Fn(&[u8], &mut StdRng)) {
    fuzz_bytes(&split_seeds(seeds), target);
}

fn split_seeds(seeds: &str) -> Vec<&[u8]> {
    seeds.split("\n====\n").map(str::as_bytes).collect()
}

/// Feeds the seeds and their mutations to a parser. A panic shows the input.
fn fuzz_bytes(seeds: &[&[u8]], target: &dyn Fn(&[u8], &mut StdRng)) {
    let first = std::env::var("FUZZ_SEED").ok().and_then(|text| text.parse().ok()).unwrap_or(1);
    let mut random = StdRng::seed_from_u64(first);
    let rounds = std::env::var("FUZZ_ROUNDS").ok().and_then(|text| text.parse().ok()).unwrap_or(ROUNDS);
    for round in 0..rounds {
        let input = match seeds.get(usize::try_from(round).unwrap()) {
            Some(seed) => seed.to_vec(),
            None => mutate(seeds, &mut random),
        };
        let input: Arc<[u8]> = input.into();
        let done = catch_unwind(AssertUnwindSafe(|| target(&input, &mut random)));
        assert!(done.is_ok(), "FUZZ_SEED={first}, round {round}: {:?}", String::from_utf8_lossy(&input));
    }
}

/// Damages a seed in one to eight places.
fn mutate(seeds: &[&[u8]], random: &mut StdRng) -> Vec<u8> {
    let any = |random: &mut StdRng| seeds[random.random_range(0..seeds.len())];
    let mut input = any(random).to_vec();
    for _ in 0..random.random_range(1..=8) {
        let at = random.random_range(0..=input.len());
        let to = random.random_range(at..=input.len().min(at + 40));
        match random.random_range(0..8) {
            0 if at < input.len() => input[at] = random.random(),
            1 => drop(input.drain(at..to)),
            2 => drop(input.splice(at..at, input[at..to].to_vec())),
            3 => {
                let other = any(random);
                let from = random.random_range(0..=other.len());
                drop(input.splice(at..to, other[from..other.len().min(from + 60)].to_vec()));
            }
            4 => {
                let trick = TRICKS[random.random_range(0..TRICKS.len())];
                drop(input.splice(at..at, trick.repeat(random.random_range(100..2_000)).into_bytes()));
            }
            5 => input.truncate(at),
            _ => drop(input.splice(at..at, TRICKS[random.random_range(0..TRICKS.len())].bytes())),
        }
        input.truncate(SIZE_MAX);
    }
    input
}
