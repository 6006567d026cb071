//! A node in the test's process, for tests that replace its parts or call it directly.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, LazyLock};

use syncline::clock::{Clock as _, SharedClock, SystemClock};
use syncline::config::Settings;
use syncline::ingress::preset::Presets;
use syncline::ingress::sign::Signer;
use syncline::ingress::verify::{RawRequest, Secret};
use syncline::integration::{self, Files, Integration};
use syncline::journal::SharedJournal;
use syncline::journal::redb::{Redb, RedbOptions};
use syncline::node::{Error, Node, NodeDeps, ReferenceResolver};
use syncline::outbox::wire::{HttpWire, Wire};

use super::LONG_TIMEOUTS;
use super::net::client;

/// A node that has not started yet. By default it has the real clock, wire and embedded store, and asks for no token.
pub(crate) struct NodeBuilder {
    integration: Box<Integration>,
    warnings: String,
    settings: Vec<String>,
    references: BTreeMap<String, String>,
    clock: SharedClock,
    wire: Option<Arc<dyn Wire>>,
    journal: Option<SharedJournal>,
}

impl NodeBuilder {
    /// Describes a node that runs `files` and keeps its data in `directory`.
    pub(crate) fn new(directory: &Path, files: &Files) -> Self {
        std::fs::create_dir_all(directory).unwrap();
        let read = integration::read(files, "");
        Self {
            integration: Box::new(read.integration.unwrap_or_else(|| panic!("{}", read.problems))),
            warnings: read.problems.to_string(),
            settings: vec![
                "http.listen=127.0.0.1:0".to_owned(),
                format!("node.data_dir={}", directory.display()),
            ],
            references: BTreeMap::new(),
            clock: Arc::new(SystemClock),
            wire: None,
            journal: None,
        }
        .set(&LONG_TIMEOUTS)
    }

    /// Asserts that the files have not even a warning.
    #[track_caller]
    pub(crate) fn deny_warnings(self) -> Self {
        assert_eq!(self.warnings, "");
        self
    }

    /// Adds settings, each as `section.key=value`.
    pub(crate) fn set(mut self, settings: &[&str]) -> Self {
        self.settings.extend(settings.iter().map(|&setting| setting.to_owned()));
        self
    }

    /// Resolves `env:NAME` in the files to `value`, without touching the process's environment.
    pub(crate) fn env(mut self, name: &str, value: &str) -> Self {
        self.references.insert(format!("env:{name}"), value.to_owned());
        self
    }

    pub(crate) fn clock(self, clock: SharedClock) -> Self {
        Self { clock, ..self }
    }

    pub(crate) fn wire(self, wire: Arc<dyn Wire>) -> Self {
        Self { wire: Some(wire), ..self }
    }

    /// Replaces the embedded store, unless `journal` is `None`.
    pub(crate) fn journal(self, journal: Option<SharedJournal>) -> Self {
        Self { journal, ..self }
    }

    pub(crate) async fn start(self) -> Node {
        self.try_start().await.unwrap()
    }

    pub(crate) async fn try_start(self) -> Result<Node, Error> {
        let Self { integration, mut settings, references, clock, wire, journal, .. } = self;
        let has_tokens = settings.iter().any(|setting| setting.starts_with("auth.tokens="));
        settings.insert(0, format!("auth.open={}", !has_tokens));
        let settings = Settings::load(None, [], &settings).unwrap();
        let deps = NodeDeps {
            integration: *integration,
            journal: journal.unwrap_or_else(|| {
                Arc::new(Redb::open(settings.journal_path(), RedbOptions::default()).unwrap())
            }),
            clock,
            wire: wire.unwrap_or_else(|| Arc::new(HttpWire::new().unwrap())),
            seed: 1,
            lookup: ReferenceResolver(Arc::new(move |name| references.get(name).cloned())),
            directory: None,
        };
        Box::pin(Node::start(&settings, deps)).await
    }
}

/// A system that signs its webhooks as a preset says.
pub(crate) struct Sender<'a> {
    pub(crate) source: &'a str,
    pub(crate) preset: &'a str,
    pub(crate) secret: &'a str,
}

impl Sender<'_> {
    /// Posts a webhook on a connection of its own, and returns the status.
    pub(crate) async fn post(&self, node: &Node, headers: &[(&str, &str)], body: String) -> u16 {
        static PRESETS: LazyLock<Presets> = LazyLock::new(Presets::builtin);
        let verify = &PRESETS.get(self.preset).unwrap().verify;
        let signer = Signer::compile(verify, vec![Secret::new("current", self.secret)]).unwrap();
        let mut headers: http::HeaderMap =
            headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect();
        let path = format!("/hooks/{}", self.source);
        let request =
            RawRequest { method: "POST", url: &path, host: "", headers: &headers, body: body.as_bytes() };
        let signed = signer.sign(&request, SystemClock.now().0).unwrap();
        headers.extend(signed.headers);
        let request = client().post(format!("http://{}{path}", node.address()));
        request.headers(headers).body(body).send().await.unwrap().status().as_u16()
    }
}
