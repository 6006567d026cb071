//! A fake node that answers from a test's data and records the requests.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use axum::Router;
use axum::body::Body;
use futures::StreamExt as _;
use http::{Request, Response, StatusCode};
use http_body_util::BodyExt as _;
use secrecy::SecretString;
use serde_json::Value as Json;
use serde_json::value::RawValue;
use syncline_api::{
    self as api, AcceptLossRequest, Board, CloseChecklist, ClusterInfo, ComparedSystem, ConnectorInfo,
    DecideRequest, DecisionForm, DriftInfo, DriftReport, EntityInfo, EntitySummary, ExceptionInfo,
    ExceptionQuery, FigureQuery, FigureReport, FoundRecord, HolderInfo, InterventionRequest, LinkedException,
    MessageOutcome, MigrationRequest, Operate, OperateDifferences, OperateFigures, OperateLinks,
    OverrideRequest, OwnedField, Page, PauseRequest, PendingEffectInfo, Permission, PermissionRequest,
    Principal, ProcessMap, ReconcileRequest, Reconciliation, RecordList, RecordOverview, RecordQuery,
    Refusal, ReopenedException, RouteStepInfo, SearchResults, SignInPage, SourceBalance, SourceDetails,
    StateCountInfo, StepInfo, SuspectShard, SyncInfo, SystemRecord, TakeSideOutcome, TakeSideRequest,
    TimelineEntry,
};
use syncline_base::blobs::BlobStream;
use syncline_base::clock::{SharedClock, SystemClock};
use syncline_base::config::Role;
use syncline_base::guard::Guard;
use syncline_console::{ConsoleOptions, router_with};
use syncline_model::builtin::blob::BlobRef;
use syncline_model::id::EntityId;
use tower::ServiceExt as _;

/// The fake's request log and the switches that control its answers.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a switch of its own")]
pub(crate) struct Fake {
    /// The requests received.
    pub(crate) log: Mutex<Vec<String>>,
    /// If set, every request gets this refusal.
    pub(crate) refusal: Option<Refusal>,
    /// Whether interventions are rejected by the entity.
    pub(crate) rejects: bool,
    /// Whether a retry leads to the same exception again.
    pub(crate) is_stubborn: bool,
    /// True if there are no open exceptions.
    pub(crate) is_quiet: bool,
    /// Whether the rights forbid everything.
    pub(crate) forbids: bool,
    /// Why the node is not ready.
    pub(crate) not_ready: Option<String>,
}

pub(crate) fn raw(text: &str) -> Box<RawValue> {
    RawValue::from_string(text.to_owned()).expect("it is JSON")
}

impl Fake {
    /// Returns the requests received, in order.
    pub(crate) fn requests(&self) -> Vec<String> {
        self.log.lock().expect("no test panics with it").clone()
    }

    pub(crate) fn note(&self, asked: String) -> Result<(), Refusal> {
        self.log.lock().expect("no test panics with it").push(asked);
        self.refusal.clone().map_or(Ok(()), Err)
    }

    fn outcome(&self, intervention: &InterventionRequest) -> MessageOutcome {
        let entity = intervention.id.rsplit_once('#').map_or("", |(entity, _)| entity).to_owned();
        let (verdict, problem) = if self.rejects {
            ("rejected", Some("the invoice is booked already".to_owned()))
        } else {
            ("applied", None)
        };
        MessageOutcome {
            entity,
            seq: 8,
            status: "taxing".into(),
            verdict: verdict.into(),
            problem,
            duplicate: false,
            again: self
                .is_stubborn
                .then(|| ReopenedException { exception: intervention.id.clone(), reason: "blocked".into() }),
            under_way: false,
            approval: None,
        }
    }
}

pub(crate) fn exception(n: u32, entity: &str, class: &str, summary: &str, owner: &str) -> ExceptionInfo {
    ExceptionInfo {
        result_form: None,
        id: format!("{entity}#{n}"),
        entity: entity.to_owned(),
        class: class.to_owned(),
        summary: summary.to_owned(),
        detail: raw(
            r#"{"effect":"3.0","connector":"erp","amount":1000000000000000.10,"said":"422: customer 4711 is <blocked>"}"#,
        ),
        owner: owner.to_owned(),
        opened_at: Some("2026-11-23T09:12:04.120Z".to_owned()),
        first_opened_at: None,
        choices: None,
        form: None,
        forbidden: BTreeMap::new(),
        state: String::new(),
        cause: String::new(),
        amount: None,
        triage: None,
        correlation_id: "SO-1001".to_owned(),
    }
}

/// Returns the decision form of an order that is on hold because its lines lack a tax class.
pub(crate) fn form() -> DecisionForm {
    serde_json::from_str(
        r#"{
            "seen": 3,
            "fields": [
                {
                    "path": "lines[].tax_class", "label": "Tax class", "type": "text", "help": "As in <the> catalogue.",
                    "choices": [{"value": "P0", "label": "Goods"}, {"value": "NT", "label": "NT"}],
                    "items": [
                        {"path": "lines[0].tax_class", "of": "SKU-1", "value": null},
                        {"path": "lines[1].tax_class", "of": "SKU-<2>", "value": "OLD"}
                    ]
                },
                {"path": "amount", "label": "Amount", "type": "number", "items": [{"path": "amount", "value": 10.50}]},
                {"path": "iban", "label": "Account", "type": "text", "items": [{"path": "iban", "value": "•••• 3000", "masked": true}]}
            ],
            "choices": [
                {"name": "Save and continue", "does": "retry", "corrects": true},
                {"name": "Approve", "does": "command", "target": "order.approve"},
                {
                    "name": "Credit", "does": "command", "target": "order.credit", "confirms": true,
                    "asks": [{"path": "amount", "label": "Credit", "type": "number", "currency": "EUR", "max": "2975"}]
                },
                {
                    "name": "Cancel the order", "does": "command", "target": "order.cancel",
                    "asks": [
                        {"path": "reason", "label": "Reason", "type": "text"},
                        {"path": "fee", "label": "Fee", "type": "number"}
                    ]
                }
            ]
        }"#,
    )
    .expect("it is a form")
}

pub(crate) fn entity(id: &EntityId) -> EntityInfo {
    let pending = PendingEffectInfo {
        effect: "3.0".into(),
        name: "create_invoice".into(),
        connector: "erp".into(),
        operation: "create_invoice".into(),
        idempotency_key: "order/SO-1001:3.0".into(),
        due: Some("2026-11-23T09:15:00Z".into()),
        attempts: 4,
        last: "503: maintenance window".into(),
    };
    EntityInfo {
        id: id.to_string(),
        status: "awaiting_invoice".into(),
        since: "2026-11-23T09:12:03Z".into(),
        version: 2,
        seq: 3,
        began_at: "2026-11-23T09:11:58Z".into(),
        ending: None,
        correlation_id: "SO-1001".into(),
        fields: raw(r#"{"customer":"Müller & Söhne <GmbH>","currency":"EUR","total":1000000000000000.10}"#),
        owners: BTreeMap::from([(
            "customer".into(),
            OwnedField {
                owner: "crm".into(),
                conflict: "hold".into(),
                by: Some("shop".into()),
                at: Some("2026-11-23T09:11:58Z".into()),
                revision: Some("17".into()),
            },
        )]),
        systems: BTreeMap::from([(
            "erp".into(),
            SyncInfo { stand: "failed".into(), since: "2026-11-23T09:12:00Z".into() },
        )]),
        pending: vec![pending],
        steps: vec![StepInfo { name: "tax".into(), undone: false, result: raw(r#"{"tax":"190.00"}"#) }],
        timers: BTreeMap::from([("invoice_late".into(), "2026-11-24T09:12:03Z".into())]),
        reached: vec!["taxed".into()],
        missed: vec![],
        waiting: vec!["payment.received".into()],
        exceptions: vec![
            exception(
                1,
                &id.to_string(),
                "dead_letter",
                "ERP did not take the invoice after 8 attempts: 422 customer 4711 is blocked",
                "order-to-cash",
            ),
            ExceptionInfo {
                form: Some(form()),
                ..exception(2, &id.to_string(), "hold", "tax class missing on SKU-1", "tax-desk")
            },
        ],
    }
}

fn entry(seq: u64) -> TimelineEntry {
    TimelineEntry {
        seq,
        at: format!("2026-11-23T09:12:0{seq}Z"),
        source: "crm".into(),
        message_id: format!("m-{seq}"),
        kind: "event".into(),
        name: "opportunity.won".into(),
        verdict: if seq == 2 { "rejected" } else { "applied" }.into(),
        problem: (seq == 2).then(|| "the order is closed".into()),
        status: "awaiting_invoice".into(),
        changes: vec![
            "status: confirmed → awaiting_invoice".into(),
            "effect 3.0 create_invoice to erp".into(),
        ],
        data: Some(raw(r#"{"id":"006A","note":"<script>alert(1)</script>"}"#)),
        correlation_id: "SO-1001".into(),
        causation_id: None,
        evidence_bytes: 512,
        prev: "9f86d081884c7d65".into(),
    }
}

/// An order process with one step, its hold, and this week's figures.
#[async_trait]
impl OperateFigures for Fake {
    async fn close_checklist(&self, month: Option<String>) -> Result<CloseChecklist, Refusal> {
        self.note(format!("close {month:?}"))?;
        Ok(serde_json::from_str(
            r#"{
                "period": {"first": "2026-11-01", "last": "2026-11-30"}, "month_before": "2026-10",
                "open": [{"heading": "", "count": 1, "amounts": []}],
                "totals": [{"process": "payment", "company": "", "currency": "EUR", "records": 3, "total": "12.50", "parts": [], "difference": "12.50"}],
                "items": [{"entity": "payment/B-1", "day": "2026-11-23", "between": ["bank", "erp"], "why": "no <invoice>", "amount": "12.50", "currency": "EUR"}],
                "sums": [{"process": "payment", "day": "2026-11-23", "interface": "bank", "currency": "EUR", "records": 3, "unsettled": 1,
                    "total": "112.50", "parts": [{"name": "applied", "amount": "100.00"}], "difference": "12.50"}]
            }"#,
        )
        .expect("it is a checklist"))
    }

    async fn figures(&self, query: &FigureQuery) -> Result<FigureReport, Refusal> {
        self.note(format!("figures {query:?}"))?;
        Ok(serde_json::from_str(
            r#"{
                "period": {"first": "2026-11-23", "last": "2026-11-24"},
                "before": {"first": "2026-11-16", "last": "2026-11-17"},
                "processes": [{
                    "process": "order", "title": "Order to cash",
                    "figures": [
                        {"name": "done", "title": "Completed", "unit": "count", "value": 1393, "before": 1340},
                        {"name": "touch_free", "title": "Touch-free", "unit": "share", "value": 0.8214, "before": null},
                        {"name": "problems_by_cause", "of": "hold <tax>", "title": "Problems: <tax>", "unit": "count", "value": 2, "before": 0}
                    ],
                    "days": [
                        {"day": "2026-11-23", "done": 1000, "before": 1340},
                        {"day": "2026-11-24", "done": 393, "before": 0}
                    ]
                }]
            }"#,
        )
        .expect("it is a report"))
    }

    async fn map(&self, process: &str) -> Result<ProcessMap, Refusal> {
        self.note(format!("map {process}"))?;
        Ok(serde_json::from_str(
            r#"{
                "process": "order", "title": "Order to cash", "owner": "order-management",
                "as_of": "2026-11-24T10:00:00.000Z", "silent": ["c"], "open": 1101,
                "steps": [
                    {
                        "state": {"state": "tax", "open": 0, "late": 0, "seconds": 0, "hold": false, "end": false},
                        "below": [
                            {"state": "tax_class_missing", "open": 26, "late": 2, "seconds": 90, "hold": true, "end": false},
                            {"state": "parent_check", "open": 0, "late": 0, "seconds": 0, "hold": false, "end": false}
                        ]
                    },
                    {"state": {"state": "completed", "open": 0, "late": 0, "seconds": 0, "hold": false, "end": true}, "below": []}
                ]
            }"#,
        )
        .expect("it is a map"))
    }
}

/// Knows one link, `signed`, about an order that lacks a tax class.
#[async_trait]
impl OperateLinks for Fake {
    async fn open_link(
        &self,
        link: &str,
        visitor: Option<&Principal>,
    ) -> Result<Option<LinkedException>, Refusal> {
        self.note(format!("linked {link}"))?;
        if link != "signed" {
            return Err(Refusal::Malformed("this link is not complete".into()));
        }
        let open = exception(2, "order/SO-1001", "hold", "tax class missing on SKU-1", "tax-desk");
        let exception = ExceptionInfo { form: Some(form()), ..open };
        Ok(visitor.map(|who| LinkedException { who: who.0.clone(), exception }))
    }

    async fn decide_linked(
        &self,
        link: &str,
        visitor: Option<&Principal>,
        ask: DecideRequest,
    ) -> Result<MessageOutcome, Refusal> {
        let by = visitor.map_or("nobody", |who| &who.0);
        self.note(format!("{by} decides {link}: {} {:?}", ask.choice, ask.set))?;
        let id = "order/SO-1001#2".to_owned();
        Ok(self.outcome(&InterventionRequest { id, ..InterventionRequest::default() }))
    }
}

/// An order that differs in the CRM, and one that is missing there.
#[async_trait]
impl OperateDifferences for Fake {
    async fn differences(&self) -> Result<Vec<ComparedSystem>, Refusal> {
        self.note("differences".to_owned())?;
        let compared = serde_json::from_str(
            r#"[{
                "system": "crm", "process": "order", "run": "reconcile/1:crm:order", "status": "drifted",
                "began": "2026-11-23T03:30:00Z", "by": "schedule", "checked": 1200, "different": 3, "corrected": 1,
                "unread": 0, "sides": ["ours"], "items": [
                    {"key": "SO-1", "class": "differs", "state": "open", "fields": [
                        {"field": "status", "ours": "Shipped", "theirs": "<b>Draft</b>"},
                        {"field": "erp_number", "ours": "SO10060", "theirs": null}
                    ]},
                    {"key": "SO-2", "class": "missing", "state": "working", "by": "anna", "fields": []}
                ]
            }]"#,
        );
        Ok(compared.expect("it is written as the type is"))
    }

    async fn take_side(&self, who: &Principal, ask: TakeSideRequest) -> Result<TakeSideOutcome, Refusal> {
        self.note(format!("{} takes {:?} for {} in {}", who.0, ask.side, ask.keys.join(" "), ask.system))?;
        Ok(TakeSideOutcome { runs: vec!["reconcile/2:crm:order".into()], proposed: Vec::new() })
    }
}

#[async_trait]
impl Operate for Fake {
    async fn open_file(&self, id: &EntityId, _: &str) -> Result<(BlobRef, BlobStream), Refusal> {
        Err(Refusal::NotFound(format!("{id} has no such file")))
    }

    fn as_seen_by(&self, _: Option<&Principal>) -> Option<Arc<dyn Operate>> {
        None
    }

    async fn entity(&self, id: &EntityId) -> Result<EntityInfo, Refusal> {
        self.note(format!("entity {id}"))?;
        Ok(entity(id))
    }

    async fn overview(&self, id: &EntityId) -> Result<RecordOverview, Refusal> {
        self.note(format!("overview {id}"))?;
        let step = |state: &str, progress: &str, at: Option<&str>| RouteStepInfo {
            state: state.to_owned(),
            progress: progress.to_owned(),
            at: at.map(str::to_owned),
        };
        let order = SystemRecord {
            system: "Net<Suite>".to_owned(),
            record: "sales order".to_owned(),
            number: "SO10060".to_owned(),
            value: Some("87.86 EUR".to_owned()),
            status: Some("billed".to_owned()),
            link: Some("https://erp.example.com/orders/7?a=1&b=2".to_owned()),
        };
        Ok(RecordOverview {
            copies: Vec::new(),
            head: Vec::new(),
            title: "Order to cash".to_owned(),
            route: vec![
                step("received", "done", Some("2026-11-23T09:11:58Z")),
                step("awaiting_invoice", "held", None),
                step("completed", "ahead", None),
            ],
            records: vec![order],
            entity: entity(id),
        })
    }

    async fn timeline(&self, id: &EntityId, from: u64, limit: usize) -> Result<Page<TimelineEntry>, Refusal> {
        self.note(format!("timeline {id} from {from} limit {limit}"))?;
        Ok(Page { items: (from..from + 3).map(entry).collect(), next: Some((from + 3).to_string()) })
    }

    async fn records(&self, id: &EntityId, from: u64, limit: usize) -> Result<Page<String>, Refusal> {
        self.note(format!("records {id} from {from} limit {limit}"))?;
        Ok(Page { items: Vec::new(), next: None })
    }

    async fn entities(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<EntitySummary>, Refusal> {
        self.note(format!("entities {kind} after {after:?} limit {limit}"))?;
        Ok(Page { items: Vec::new(), next: None })
    }

    async fn list(&self, query: &RecordQuery) -> Result<RecordList, Refusal> {
        self.note(format!("list {query:?}"))?;
        let head = |id: &str, ended| EntitySummary {
            id: id.to_owned(),
            status: "tax_<hold>".to_owned(),
            seq: 7,
            ended,
            updated_at: "2026-11-23T09:12:04.120Z".to_owned(),
        };
        Ok(RecordList {
            items: if self.is_quiet {
                Vec::new()
            } else {
                vec![head("order/SO,1", false), head("invoice/R 7/2", true)]
            },
            total: 5_018,
            partial: false,
            states: [("tax_<hold>".to_owned(), 5_018)].into(),
            processes: [("order".to_owned(), "Order to cash".to_owned())].into(),
            next: Some("17:order/SO-1".to_owned()),
            ..RecordList::default()
        })
    }

    async fn search(&self, text: &str, limit: usize) -> Result<SearchResults, Refusal> {
        self.note(format!("search {text} limit {limit}"))?;
        let found = |id: &str, field: &str, exception: Option<&str>| FoundRecord {
            id: id.to_owned(),
            title: "Order to cash".to_owned(),
            status: "tax_hold".to_owned(),
            field: Some(field.to_owned()),
            value: Some("<b>INV 7</b>".to_owned()),
            exception: exception.map(str::to_owned),
            ..FoundRecord::default()
        };
        let items = vec![
            found("order/SO-1001", "invoice_number", Some("order/SO-1001#1")),
            found("invoice/R 7/2", "customer", None),
        ];
        let incomplete = vec!["shop_order".to_owned()];
        Ok(SearchResults { items: if self.is_quiet { Vec::new() } else { items }, more: true, incomplete })
    }

    async fn search_ids(&self, text: &str, limit: usize) -> Result<Page<String>, Refusal> {
        self.note(format!("search ids {text} limit {limit}"))?;
        Ok(Page { items: vec!["order/SO-1001".to_owned()], next: None })
    }

    async fn exceptions(&self, query: &ExceptionQuery) -> Result<Page<ExceptionInfo>, Refusal> {
        self.note(format!(
            "exceptions {:?} {:?} {:?} {:?}",
            query.kind, query.class, query.after, query.limit
        ))?;
        let all = [
            exception(
                1,
                "order/SO-1001",
                "dead_letter",
                "ERP did not take the invoice after 8 attempts: 422 customer 4711 is blocked",
                "order-to-cash",
            ),
            exception(
                2,
                "order/SO-1044",
                "dead_letter",
                "Billing did not take the subscription: the answer was lost",
                "",
            ),
            exception(
                1,
                "order/A/7 <b>",
                "hold",
                "The net total is 0.01 EUR off the sum of the lines",
                "finance-ops",
            ),
            exception(
                4,
                "supplier/S-88",
                "poison",
                "The bank check crashed three times on this message",
                "procurement",
            ),
        ];
        let items = if self.is_quiet { Vec::new() } else { all.into() };
        Ok(Page {
            items,
            next: (!self.is_quiet && query.after.is_none()).then(|| "supplier/S-88#4".to_owned()),
        })
    }

    async fn decide(&self, who: &Principal, ask: DecideRequest) -> Result<MessageOutcome, Refusal> {
        let json =
            |values: &BTreeMap<String, Box<RawValue>>| serde_json::to_string(values).expect("it is JSON");
        let DecideRequest { id, choice, seen, reason, set, data } = &ask;
        let (set, data) = (json(set), json(data));
        self.note(format!("decide {id} by {}: {choice} seen {seen} set {set} data {data}: {reason}", who.0))?;
        Ok(self.outcome(&InterventionRequest { id: id.clone(), ..InterventionRequest::default() }))
    }

    async fn list_actions(&self, _: &Principal, _: &EntityId) -> Result<DecisionForm, Refusal> {
        let mut form = form();
        form.choices.retain(|choice| choice.confirms);
        Ok(DecisionForm { fields: Vec::new(), ..form })
    }

    async fn take_action(&self, who: &Principal, ask: DecideRequest) -> Result<MessageOutcome, Refusal> {
        Ok(MessageOutcome { entity: ask.id.clone(), ..self.decide(who, ask).await? })
    }

    async fn preview(
        &self,
        _: &str,
        _: api::DecisionKind,
        ask: &DecideRequest,
    ) -> Result<Option<api::DecisionPreview>, Refusal> {
        let value: String = serde_json::from_str(ask.data["amount"].get()).expect("it is text");
        let currency = if ask.id.contains("SO-1002") { "USD" } else { "EUR" }.to_owned();
        let text = format!("The ERP will credit {value} {currency} to <Acme>.");
        Ok(Some(api::DecisionPreview { text, amount: Some(api::Money { value, currency }) }))
    }

    async fn follow_decision(&self, _: &EntityId, seq: u64) -> Result<api::DecisionResult, Refusal> {
        let booked = SystemRecord {
            system: "The ERP".to_owned(),
            record: "credit note".to_owned(),
            number: format!("CM{seq}"),
            value: Some("1200.00 EUR".to_owned()),
            ..SystemRecord::default()
        };
        Ok(api::DecisionResult { booked: vec![booked], waiting_for: vec!["Stripe".to_owned()], again: None })
    }

    async fn retry(
        &self,
        who: &Principal,
        intervention: InterventionRequest,
    ) -> Result<MessageOutcome, Refusal> {
        let set = intervention.set.as_ref().map(|set| set.get());
        self.note(format!("retry {} by {}: {} set {set:?}", intervention.id, who.0, intervention.reason))?;
        Ok(self.outcome(&intervention))
    }

    async fn resolve(
        &self,
        who: &Principal,
        intervention: InterventionRequest,
    ) -> Result<MessageOutcome, Refusal> {
        let result = intervention.result.as_ref().map(|result| result.get());
        let how = match &intervention.to {
            Some(to) => format!("to {to}"),
            None if intervention.cancel => "cancel".to_owned(),
            None => format!("result {result:?}"),
        };
        self.note(format!("resolve {} by {}: {} {how}", intervention.id, who.0, intervention.reason))?;
        Ok(self.outcome(&intervention))
    }

    async fn migrate(&self, who: &Principal, migration: MigrationRequest) -> Result<MessageOutcome, Refusal> {
        let MigrationRequest { entity, from, to, at, state, fields, dry_run, reason, .. } = &migration;
        self.note(format!(
            "migrate {entity} {from}-{to} at {at} to {state} {} dry {dry_run} by {}: {reason}",
            fields.get(),
            who.0
        ))?;
        let id = format!("{entity}#0");
        Ok(self.outcome(&InterventionRequest {
            id,
            reason: reason.clone(),
            ..InterventionRequest::default()
        }))
    }

    async fn check_permission(
        &self,
        who: &Principal,
        ask: &PermissionRequest,
    ) -> Result<Permission, Refusal> {
        self.note(format!("may {} {:?} {} {}", who.0, who.1.groups, ask.action, ask.on))?;
        Ok(Permission { allowed: !self.forbids, why: "rule 1".into() })
    }

    async fn hide_forbidden_choices(&self, _: &Principal, exceptions: &mut [ExceptionInfo]) {
        for open in exceptions.iter_mut().filter(|_| self.forbids) {
            open.forbidden = ["decide", "retry", "resolve"]
                .map(|kind| (kind.to_owned(), "rule 1 “<treasury>” allows it".to_owned()))
                .into();
            open.form.iter_mut().for_each(|form| form.choices.clear());
        }
    }

    async fn drift(&self) -> Result<DriftReport, Refusal> {
        self.note("drift".to_owned())?;
        let one = DriftInfo {
            source: "crm".into(),
            event_type: "opportunity.confirmed".into(),
            kind: "type_change".into(),
            path: "/data/Amount".into(),
            said: "/data/Amount is string and should be number <b>".into(),
            count: 12,
            held: 12,
            first: Some("2026-11-23T09:12:04.120Z".into()),
            last: Some("2026-11-23T10:12:04.120Z".into()),
            waiting: 11,
            entities: vec!["order/SO-1001".into(), "order/SO-1044".into()],
        };
        let two = DriftInfo {
            kind: "new_field".into(),
            path: "/data/Tier__c".into(),
            count: 3,
            ..DriftInfo::default()
        };
        let items = if self.is_quiet { Vec::new() } else { vec![one, two] };
        Ok(DriftReport { node: "a".into(), items })
    }

    async fn sources(&self) -> Result<Page<SourceDetails>, Refusal> {
        self.note("sources".to_owned())?;
        let source = SourceDetails {
            name: "crm".into(),
            title: "The <CRM>".into(),
            owner: "sales-ops".into(),
            ..SourceDetails::default()
        };
        Ok(Page { items: vec![source], next: None })
    }

    async fn balance(&self) -> Result<Page<SourceBalance>, Refusal> {
        self.note("balance".to_owned())?;
        Ok(Page {
            items: vec![SourceBalance { source: "crm".into(), received: 9, ..SourceBalance::default() }],
            next: None,
        })
    }

    async fn reconcile(&self, who: &Principal, ask: ReconcileRequest) -> Result<Page<String>, Refusal> {
        self.note(format!("reconcile {:?} {:?} {} by {}", ask.system, ask.process, ask.dry_run, who.0))?;
        Ok(Page { items: vec!["reconcile/1:erp:order".into()], next: None })
    }

    async fn reconciliations(&self, limit: usize) -> Result<Page<Reconciliation>, Refusal> {
        self.note(format!("reconciliations {limit}"))?;
        Ok(Page { items: Vec::new(), next: None })
    }

    async fn reconciliation(&self, run: &str) -> Result<Reconciliation, Refusal> {
        self.note(format!("reconciliation {run}"))?;
        Err(Refusal::NotFound(format!("there is no reconcile/{run}")))
    }

    async fn connectors(&self) -> Result<Page<ConnectorInfo>, Refusal> {
        self.note("connectors".to_owned())?;
        Ok(Page { items: vec![connector("erp", false), connector("tax", true)], next: None })
    }

    async fn pause(&self, who: &Principal, name: &str, ask: &PauseRequest) -> Result<ConnectorInfo, Refusal> {
        self.note(format!("pause {name} by {} until {:?}: {}", who.0, ask.until, ask.reason))?;
        Ok(connector(name, true))
    }

    async fn resume(&self, who: &Principal, name: &str, reason: &str) -> Result<ConnectorInfo, Refusal> {
        self.note(format!("resume {name} by {}: {reason}", who.0))?;
        Ok(connector(name, false))
    }

    async fn begin_sign_in(&self, who: &Principal, connector: &str) -> Result<SignInPage, Refusal> {
        self.note(format!("begin_sign_in {connector} by {}", who.0))?;
        let url = "https://books.example/authorize?state=s".to_owned();
        Ok(SignInPage { url, until: "2026-11-23T10:15:00Z".into() })
    }

    async fn finish_sign_in(&self, answer: &BTreeMap<String, String>) -> Result<String, Refusal> {
        self.note(format!("finish_sign_in {}", answer.len()))?;
        if answer.get("state").is_none_or(|state| state != "s") {
            return Err(Refusal::Malformed("This address is not valid.".into()));
        }
        Ok("The books".into())
    }

    async fn revoke_session(&self, id: &str, _: syncline_model::time::Timestamp) -> Result<(), Refusal> {
        self.note(format!("revoke {id}"))
    }

    async fn board(&self) -> Result<Board, Refusal> {
        self.note("board".to_owned())?;
        Ok(board())
    }

    async fn cluster(&self) -> Result<ClusterInfo, Refusal> {
        let holder = HolderInfo {
            node: "a".into(),
            boot: 7,
            shards: 255,
            which: "0-8,10-255".into(),
            lease_ms: Some(3_200),
        };
        let suspect = SuspectShard { shard: 9, why: "order/SO-1 was at record 7 and is at 5".into() };
        Ok(ClusterInfo {
            down: Vec::new(),
            mismatches: Vec::new(),
            members: Vec::new(),
            unplaced: BTreeMap::new(),
            moving: 0,
            overrides: Vec::new(),
            node: "a".into(),
            not_ready: None,
            holders: vec![holder],
            free: 1,
            unknown: 0,
            suspect: vec![suspect],
            spools: Vec::new(),
        })
    }

    async fn set_override(&self, who: &Principal, order: OverrideRequest) -> Result<ClusterInfo, Refusal> {
        self.note(format!("order {order:?} by {}", who.0))?;
        self.cluster().await
    }

    async fn accept_data_loss(
        &self,
        who: &Principal,
        acceptance: AcceptLossRequest,
    ) -> Result<ClusterInfo, Refusal> {
        self.note(format!("accept {} by {}: {}", acceptance.shard, who.0, acceptance.reason))?;
        self.cluster().await
    }

    async fn store(&self) -> Result<api::StoreInfo, Refusal> {
        self.note("store".to_owned())?;
        let damage = api::DamageInfo {
            entity: Some("order/SO-7".to_owned()),
            problem: "record 3 is missing".to_owned(),
        };
        Ok(api::StoreInfo { damage: vec![damage], entities_checked: 200, ..api::StoreInfo::default() })
    }

    async fn confirm_clock(
        &self,
        who: &Principal,
        ask: api::ClockConfirmation,
    ) -> Result<api::StoreInfo, Refusal> {
        self.note(format!("{} confirms {}: {}", who.0, ask.today, ask.reason))?;
        Ok(api::StoreInfo::default())
    }

    async fn confirm_restore(
        &self,
        who: &Principal,
        ask: api::RestoreConfirmation,
    ) -> Result<api::StoreInfo, Refusal> {
        self.note(format!("{} confirms the restore: {}", who.0, ask.reason))?;
        Ok(api::StoreInfo::default())
    }

    async fn backup(&self, who: &Principal) -> Result<api::Backup, Refusal> {
        self.note(format!("{} backs up", who.0))?;
        Ok(futures::stream::iter([Ok("all of it".into())]).boxed())
    }

    async fn integration(&self) -> Result<api::RunningIntegration, Refusal> {
        self.note("integration".to_owned())?;
        Ok(api::RunningIntegration::default())
    }

    async fn integration_files(&self, who: &Principal) -> Result<api::PackedFiles, Refusal> {
        self.note(format!("{} reads the integration", who.0))?;
        Ok(api::PackedFiles { files: "packed".to_owned() })
    }

    async fn deploy(
        &self,
        who: &Principal,
        ask: api::DeployRequest,
    ) -> Result<api::RunningIntegration, Refusal> {
        self.note(format!("{} deploys {ask:?}", who.0))?;
        Ok(api::RunningIntegration::default())
    }

    async fn ready(&self) -> Result<(), String> {
        self.not_ready.clone().map_or(Ok(()), Err)
    }

    async fn metrics(&self) -> String {
        "syncline_residents 12\n".to_owned()
    }
}

fn connector(name: &str, paused: bool) -> ConnectorInfo {
    ConnectorInfo {
        name: name.to_owned(),
        title: format!("The {name}"),
        owner: "erp-team".into(),
        paused,
        paused_by: paused.then(|| "ops: month <end>".into()),
        paused_until: paused.then(|| "2026-11-23T18:00:00.000Z".into()),
        slots: None,
        breaker: if paused { "closed" } else { "open" }.into(),
        in_flight: 2,
        waiting: Some(14),
        patient: Some(3),
        class: syncline_api::ServiceClassInfo::default(),
        late: false,
        oldest: Some("2026-11-23T09:10:00Z".into()),
        throttled_until: None,
        is_watching: false,
        daily: paused.then(|| api::DailyBudgetInfo {
            calls: 5_000,
            reserve: 500,
            used: 4_100,
            left: 480,
            resumes_at: Some("2026-11-24T00:00:00Z".into()),
        }),
        sign_in: None,
        approval: None,
    }
}

/// A console over a fake node, called without a network.
pub(crate) struct Console {
    pub(crate) fake: Arc<Fake>,
    router: Router,
}

impl Console {
    /// Creates a console that needs no token.
    pub(crate) fn open(fake: Fake) -> Self {
        Self::new(fake, Guard::open, ConsoleOptions::default())
    }

    /// Creates a console with tokens: `see` is a viewer's, `do` an operator's, `rule` an admin's.
    pub(crate) fn with_tokens(fake: Fake) -> Self {
        Self::with_options(fake, ConsoleOptions::default())
    }

    /// Like [`Console::with_tokens`], with other options.
    pub(crate) fn with_options(fake: Fake, options: ConsoleOptions) -> Self {
        let secret = |text: &str| SecretString::from(text.to_owned());
        let viewer = ("grafana".to_owned(), Role::Viewer.into(), secret("see"));
        let operator = ("ops".to_owned(), Role::Operator.into(), secret("do"));
        let tokens = vec![viewer, operator, ("root".to_owned(), Role::Admin.into(), secret("rule"))];
        Self::new(fake, |clock| Guard::new(tokens, clock), options)
    }

    fn new(fake: Fake, guard: impl FnOnce(SharedClock) -> Guard, options: ConsoleOptions) -> Self {
        let fake = Arc::new(fake);
        Self { fake: fake.clone(), router: router_with(fake, guard(Arc::new(SystemClock)), options) }
    }

    /// Signs in with a token and returns the session cookie.
    pub(crate) async fn sign_in(&self, token: &str) -> String {
        let form = [("content-type", "application/x-www-form-urlencoded")];
        let answer = self.with("POST", "/login", &form, &format!("token={token}")).await;
        answer.header("set-cookie").split(';').next().expect("a cookie has a value").to_owned()
    }

    pub(crate) async fn ask(&self, request: Request<Body>) -> Answer {
        let response = self.router.clone().oneshot(request).await.expect("a router cannot fail");
        let (head, body) = response.into_parts();
        let body = body.collect().await.expect("it is in memory").to_bytes();
        Answer(Response::from_parts(head, String::from_utf8(body.into()).expect("it is text")))
    }

    pub(crate) async fn get(&self, path: &str) -> Answer {
        self.ask(Request::get(path).body(Body::empty()).expect("it is a path")).await
    }

    pub(crate) async fn post(&self, path: &str, body: &str) -> Answer {
        self.ask(Request::post(path).body(Body::from(body.to_owned())).expect("it is a path")).await
    }

    pub(crate) async fn with(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Answer {
        let mut request = Request::builder().method(method).uri(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        self.ask(request.body(Body::from(body.to_owned())).expect("it is a request")).await
    }
}

/// An HTTP response.
#[derive(Debug)]
pub(crate) struct Answer(Response<String>);

impl Answer {
    pub(crate) fn status(&self) -> StatusCode {
        self.0.status()
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        self.0.headers().get(name).map_or("", |value| value.to_str().expect("it is text"))
    }

    pub(crate) fn text(&self) -> &str {
        self.0.body()
    }

    pub(crate) fn json(&self) -> Json {
        serde_json::from_str(self.text()).expect("it is JSON")
    }

    /// Returns the problem's status, type name and detail.
    #[track_caller]
    pub(crate) fn problem(&self) -> (u16, String, String) {
        assert_eq!(self.header("content-type"), "application/problem+json", "{self:?}");
        let json = self.json();
        let member = |name: &str| json[name].as_str().expect("it is text").to_owned();
        let kind = member("type").split_once('#').expect("it names an anchor").1.to_owned();
        assert_eq!(json["status"], self.status().as_u16(), "{self:?}");
        (self.status().as_u16(), kind, member("detail"))
    }
}

pub(crate) fn board() -> Board {
    let state = StateCountInfo {
        state: "tax_hold".to_owned(),
        open: 3,
        late: 1,
        oldest: "order/SO-1001".to_owned(),
        since: "2026-11-20T10:00:00.000Z".to_owned(),
        seconds: 270_000,
    };
    let process = api::ProcessInfo {
        process: "order".to_owned(),
        title: "Order to cash".to_owned(),
        owner: "order-management".to_owned(),
        escalate: "#order-desk".to_owned(),
        open: 3,
        late: 1,
        completed: 200,
        in_time: 199,
        cancelled: 2,
        failed: 0,
        states: vec![state],
    };
    let slo = api::SloInfo {
        name: "order-booked".to_owned(),
        title: "Orders are booked in four hours".to_owned(),
        process: "order".to_owned(),
        milestone: "booked".to_owned(),
        within_seconds: Some(14_400),
        target: 0.99,
        window_seconds: 2_419_200,
        good: 199,
        bad: 1,
        open: 2,
        ratio: Some(0.995),
        budget_remaining: 0.5,
        owner: "order-management".to_owned(),
        escalate: "#order-desk".to_owned(),
    };
    let as_of = Some("2026-11-23T13:00:00.000Z".to_owned());
    let spent =
        api::SloInfo { name: "order-shipped".to_owned(), bad: 9, budget_remaining: -0.5, ..slo.clone() };
    Board { as_of, silent: vec!["c".to_owned()], processes: vec![process], slos: vec![slo, spent] }
}
