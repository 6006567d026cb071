//! The parsers of strangers' bytes, each with samples of our own. A parser may refuse any input, but must not panic, hang or fill
//! the memory. `scripts/fuzz` runs them under libFuzzer.

mod readers;

use std::path::Path;

pub use readers::{divide_again, read_again, read_token};
use syncline_cluster::{gossip, transport};
use syncline_formats::FormatKind;

/// A parser and the inputs from which the fuzzer starts.
#[derive(Debug)]
pub struct FuzzedParser {
    /// The name for `scripts/fuzz`.
    pub name: &'static str,
    /// Returns true if it accepts the input.
    pub read: fn(&[u8]) -> bool,
    /// Returns the inputs to start from.
    pub samples: fn() -> Vec<Vec<u8>>,
}

/// All parsers.
pub static PARSERS: [FuzzedParser; 8] = [
    FuzzedParser {
        name: "statements",
        read: readers::read_statement,
        samples: || {
            load(&[
                "actors/formats/statement/samples",
                "src/integration/tests/fuzz/mt940",
                "src/integration/tests/fuzz/camt",
            ])
        },
    },
    FuzzedParser {
        name: "edi",
        read: |input| divide_again(FormatKind::X12, input) | divide_again(FormatKind::Edifact, input),
        samples: || {
            load(&[
                "tests/vendors/edi/sent-810.edi",
                "src/integration/tests/fuzz/x12",
                "src/integration/tests/fuzz/edifact",
                "config/examples/edi/850.edi",
                "config/examples/edi/orders.edi",
            ])
        },
    },
    FuzzedParser {
        name: "mail",
        read: |input| syncline_ingress::fuzz::read_mail(input) | read_again(FormatKind::Multipart, input),
        samples: || {
            load(&[
                "config/examples/files/invoice.eml",
                "src/ingress/tests/files/two-pdfs.eml",
                "src/integration/tests/fuzz/multipart",
            ])
        },
    },
    FuzzedParser {
        name: "packed",
        read: readers::unpack,
        samples: || {
            load(&[
                "src/ingress/tests/files/prices.xlsx",
                "src/ingress/tests/files/zugferd.pdf",
                "tests/fuzz/samples/sheet.xml",
            ])
        },
    },
    FuzzedParser {
        name: "archive",
        read: readers::read_archived,
        samples: || load(&["tests/fuzz/samples/entity.bundle", "tests/fuzz/samples/evidence.zip"]),
    },
    FuzzedParser { name: "tokens", read: read_token, samples: || load(&["src/integration/tests/fuzz/jwt"]) },
    FuzzedParser {
        name: "gossip",
        read: gossip::fuzz::read_datagrams,
        samples: || vec![gossip::fuzz::record_datagrams()],
    },
    FuzzedParser {
        name: "transport",
        read: transport::fuzz::read_frames,
        samples: || transport::fuzz::record_frames().into(),
    },
];

/// Reads files and folders of the project. A line of `====` divides the samples in a text.
fn load(paths: &[&str]) -> Vec<Vec<u8>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let list = |path: &&str| match std::fs::read_dir(root.join(path)) {
        Ok(entries) => entries.map(|entry| entry.expect("the folder is readable").path()).collect(),
        Err(_is_file) => vec![root.join(path)],
    };
    let split = |content: Vec<u8>| match String::from_utf8(content) {
        Ok(text) => text.split("\n====\n").map(Vec::from).collect(),
        Err(binary) => vec![binary.into_bytes()],
    };
    paths
        .iter()
        .flat_map(list)
        .flat_map(|file| split(std::fs::read(file).expect("the sample exists")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Samples that are refused at their first byte would leave the parser untested.
    #[test]
    fn each_parser_accepts_most_samples_and_refuses_noise() {
        for parser in &PARSERS {
            let accepted: Vec<bool> = (parser.samples)().iter().map(|sample| (parser.read)(sample)).collect();
            let count = accepted.iter().filter(|is_accepted| **is_accepted).count();
            assert!(count * 2 > accepted.len(), "{}: {accepted:?}", parser.name);
            assert!(!(parser.read)(b"PK\x03\x04noise"), "{}", parser.name);
        }
    }
}
