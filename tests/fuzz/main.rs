//! Runs the parser that `PARSER` names under libFuzzer, and first writes its samples into the folder `CORPUS`.
#![no_main]

use std::path::PathBuf;
use std::sync::LazyLock;

use syncline_fuzz::{FuzzedParser, PARSERS};

static PARSER: LazyLock<&FuzzedParser> = LazyLock::new(|| {
    let name = std::env::var("PARSER").expect("scripts/fuzz sets PARSER");
    PARSERS.iter().find(|parser| parser.name == name).expect("PARSER is one that `scripts/fuzz --help` names")
});

fn write_samples() {
    let corpus = PathBuf::from(std::env::var_os("CORPUS").expect("scripts/fuzz sets CORPUS"));
    for (number, sample) in (PARSER.samples)().iter().enumerate() {
        std::fs::write(corpus.join(format!("sample-{number}")), sample).expect("the corpus is writable");
    }
}

libfuzzer_sys::fuzz_target!(init: write_samples(), |input: &[u8]| {
    (PARSER.read)(input);
});
