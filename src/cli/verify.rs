//! `syncline connectors check` and `verify`: ask a real account whether a connector can work with it.

use std::fmt::Write as _;
use std::io::IsTerminal as _;

use serde_json::json;
use syncline_actors::document::suggest;
use syncline_actors::value::Value;
use syncline_base::clock;
use syncline_connector::contract::{ConnectorDef, Setting};
use syncline_connector::read_reference;
use syncline_connector::step_run::StepFailure;
use syncline_connector::trial::{TrialSession, VerifiedStep};
use syncline_integration::dry_run::DESCRIBE_OBJECT;
use syncline_integration::suite::subscribers::SubscriberKit;

use super::first_contact::explain_unlisted;
use super::output::{Printer, note};
use super::paint::Style;
use super::progress::ProgressLine;
use super::trial::{TrialTarget, explain_failure, open_wire, reword, to_deps};
use super::{CliError, first_contact};

const CHECK_EXAMPLES: &str = "\
Examples:
  syncline connectors check odoo
  syncline connectors check shopify --save
It only reads. It makes the connector's checks, plans the last 100 documents of
each source that polls it, and compares it with the system's own description.
The exit code is 1 if a check finds that the account lacks something.";

const VERIFY_EXAMPLES: &str = "\
Examples:
  syncline connectors verify odoo
  syncline connectors verify odoo --set currency=USD --set sku=MUG
  syncline connectors verify crm --set created.extra.segment=gold
It writes test documents, so use a test account. The answer of each write is
dropped once, and each operation is repeated; nothing may be there twice.";

#[derive(Debug, clap::Args)]
#[command(after_help = CHECK_EXAMPLES)]
pub(super) struct CheckArgs {
    #[command(flatten)]
    target: TrialTarget,
    /// Write the documents, with made-up personal data, as a test in `sources/`.
    #[arg(long)]
    save: bool,
}

#[derive(Debug, clap::Args)]
#[command(after_help = VERIFY_EXAMPLES)]
pub(super) struct VerifyArgs {
    #[command(flatten)]
    target: TrialTarget,
    /// Change a value of the roles' samples, e.g. `tax_rate=20`.
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Only this role. Default: all that the connector fills.
    #[arg(long)]
    role: Option<String>,
    /// Do not ask before writing.
    #[arg(long)]
    yes: bool,
}

pub(super) async fn check(args: CheckArgs, out: Printer) -> Result<(), CliError> {
    let (wire, name) = (open_wire()?, &args.target.name);
    let integration = args.target.load(&wire).await?;
    let contract = &integration.connectors[name.as_str()];
    let count = contract.checks.steps.len();
    let sources = first_contact::list_sources(&integration, name);
    let is_polled = sources.iter().any(|source| source.poll.is_some());
    if count == 0 && !is_polled && !contract.operations.contains_key(DESCRIBE_OBJECT) {
        let fix = format!(
            "add `checks` to its file, or make a call that only reads: `syncline connectors try {name} OPERATION`"
        );
        let unlisted =
            sources.iter().map(|one| format!("\nSource `{}`: {}", one.name, explain_unlisted(one)));
        let why = format!("connector `{name}` has no checks, and no source polls it");
        return Err(CliError::input(why + &unlisted.collect::<String>()).fix(fix));
    }
    let progress = ProgressLine::start(format!("checking {name}"));
    let mut session = TrialSession::new(&integration.connectors, to_deps(&wire, false));
    let findings = session.check(contract).await;
    drop(progress);
    let mut findings = findings.map_err(|error| explain_failure(&error, &integration, name))?;
    for finding in &mut findings {
        finding.reason = reword(&finding.reason, &integration, name);
    }
    let save_in = args.save.then_some(args.target.config_dir.as_path());
    let contact = Box::pin(first_contact::run(&integration, session, name, save_in)).await?;
    let missing: Vec<_> = findings.iter().map(to_json).collect();
    let report = json!({"connector": name, "checks": count, "missing": missing, "sources": contact.sources, "descriptions": contact.descriptions});
    out.print_report(&report, |_| {
        let mut text = String::new();
        for finding in &findings {
            let check = finding.path.split('.').next().unwrap_or_default();
            let _ = writeln!(text, "{} {}", out.paint(Style::Bad, &format!("{check}:")), finding.reason);
            let _ = finding.fix.as_ref().map(|fix| writeln!(text, "  fix: {fix}"));
        }
        let verdict = match (count, findings.len()) {
            (0, _) => format!("The connector for {} has no checks.", contract.title),
            (_, 0) => format!("{} has all that the connector checks for.", contract.title),
            _ => format!("{text}\n{} is not ready.", contract.title),
        };
        [vec![verdict], first_contact::render(&contact, &integration, name, out)].concat().join("\n\n")
    })?;
    // Without checks, only the documents tell whether the account can be read at all.
    let is_ready = if count == 0 { !contact.has_read_nothing() } else { findings.is_empty() };
    if is_ready { Ok(()) } else { Err(CliError::Reported) }
}

pub(super) async fn verify(args: VerifyArgs, out: Printer) -> Result<(), CliError> {
    let (wire, name) = (open_wire()?, &args.target.name);
    let integration = args.target.load(&wire).await?;
    let (contract, roles) = (&integration.connectors[name.as_str()], &integration.tables.definitions().roles);
    let is_own = |role: &str| roles[role].filler.as_ref().is_some_and(|filler| *filler.value == **name);
    let is_chosen = |role: &str| args.role.as_deref().is_none_or(|chosen| chosen == role);
    let kits: Vec<_> = integration.kits.iter().filter(|(role, _)| is_own(role) && is_chosen(role)).collect();
    let mut subscribed = SubscriberKit::list(&integration, contract);
    subscribed.retain(|kit| is_chosen(&kit.role));
    let samples = kits.iter().map(|(_, kit)| &kit.sample).chain(subscribed.iter().map(|kit| &kit.sample));
    let samples: Vec<_> = samples.collect();
    if samples.is_empty() {
        let message = format!("connector `{name}` fills no such role, or none that has a test kit");
        return Err(CliError::input(message)
            .fix("company.yaml says who fills each role; a kit is `verify` in the role's file"));
    }
    let given = parse_values(&args.set, &samples)?;
    if !args.yes {
        confirm(contract)?;
    }
    let mut session = TrialSession::new(&integration.connectors, to_deps(&wire, false));
    let explain = |error| explain_failure(&error, &integration, name);
    let mut reports = Vec::new();
    for (role, kit) in kits {
        let mut report = KitReport { role, passed: Vec::new(), out };
        let see = |step: VerifiedStep| report.add(&format!("{role}.{}", step.operation), step);
        let failure = session.verify(kit, build_sample(&kit.sample, &given), see).await.map_err(explain)?;
        let is_untried = |operation: &&str| report.passed.iter().all(|step| *step.operation != **operation);
        let offered = roles[role].operations.iter().filter(|(_, operation)| operation.is_offered);
        let untried: Vec<_> =
            offered.map(|(name, _)| &**name).filter(is_untried).map(str::to_owned).collect();
        reports.push(report.finish(failure.as_ref(), &untried)?);
    }
    for kit in &subscribed {
        let mut report = KitReport { role: &kit.role, passed: Vec::new(), out };
        let see = |step: VerifiedStep| report.add(&format!("{}: {}", kit.role, step.step), step);
        let failure =
            kit.run(&mut session, &build_sample(&kit.sample, &given), see).await.map_err(explain)?;
        reports.push(report.finish(failure.as_ref(), &kit.list_unsent())?);
    }
    let is_sound = reports.iter().all(|report| report["failure"].is_null());
    let verdict = if is_sound { "has passed" } else { "has failed; its test documents may be incomplete" };
    out.print_report(&json!({"connector": name, "ok": is_sound, "roles": reports}), |_| {
        format!("\n`{name}` {verdict}.")
    })?;
    if is_sound { Ok(()) } else { Err(CliError::Reported) }
}

/// The steps of one kit that have passed. Each is printed at once, unless the output is JSON.
struct KitReport<'r> {
    role: &'r str,
    passed: Vec<VerifiedStep>,
    out: Printer,
}

impl KitReport<'_> {
    fn add(&mut self, label: &str, step: VerifiedStep) {
        if !self.out.is_json() {
            let mark = self.out.paint(Style::Good, "ok    ");
            let _ = self.out.print_text(&format!("{mark}  {label}{}", describe(&step)));
        }
        self.passed.push(step);
    }

    fn finish(
        self,
        failure: Option<&StepFailure>,
        untried: &[String],
    ) -> Result<serde_json::Value, CliError> {
        let Self { role, passed, out } = self;
        match failure {
            _ if out.is_json() => {}
            Some(failure) => {
                out.print_text(&format!(
                    "{}  {role}: {}",
                    out.paint(Style::Bad, "FAILED"),
                    failure.describe(&[])
                ))?;
            }
            None if untried.is_empty() => {}
            None => out.print_text(&format!("        not tried: {}", untried.join(", ")))?,
        }
        let passed = passed.iter().map(|step| json!({"step": step.step, "operation": &*step.operation, "lost": step.lost, "repeated": step.is_repeated}));
        Ok(
            json!({"role": role, "passed": passed.collect::<Vec<_>>(), "untried": untried, "failure": failure.map(to_json)}),
        )
    }
}

fn describe(step: &VerifiedStep) -> String {
    match (step.is_repeated, step.lost) {
        (false, _) => String::new(),
        (true, 1) => ": 1 answer lost, repeated".to_owned(),
        (true, lost) => format!(": {lost} answers lost, repeated"),
    }
}

fn to_json(failure: &StepFailure) -> serde_json::Value {
    json!({"step": failure.path, "reason": failure.reason, "fix": failure.fix.as_deref()})
}

/// Parses `--set`. A value is a number if the sample has one there.
fn parse_values(pairs: &[String], samples: &[&Value]) -> Result<Vec<(String, Value)>, CliError> {
    let parse = |pair: &String| {
        let (name, text) = pair.split_once('=').ok_or_else(|| {
            CliError::input(format!("`--set {pair}` has no value")).fix("write `--set NAME=VALUE`")
        })?;
        let Some(usual) = samples.iter().find_map(|sample| sample.path(name)) else {
            let (outer, member) =
                name.rsplit_once('.').map_or((None, name), |(outer, member)| (Some(outer), member));
            let known = samples
                .iter()
                .filter_map(|sample| outer.map_or(Some(*sample), |outer| sample.path(outer))?.as_map())
                .flat_map(|sample| sample.keys().map(|name| &**name));
            return match suggest(member, known) {
                Some(near) => Err(CliError::input(format!("the samples have no `{name}`"))
                    .fix(format!("did you mean `{near}`?"))),
                None => Ok((name.to_owned(), Value::from(text))),
            };
        };
        let value = if usual.is_number() { Value::parse_number(text) } else { Some(Value::from(text)) };
        let value = value.ok_or_else(|| {
            CliError::input(format!("`{name}` is a number")).fix(format!("write e.g. `--set {name}={usual}`"))
        })?;
        Ok((name.to_owned(), value))
    };
    pairs.iter().map(parse).collect()
}

fn build_sample(usual: &Value, given: &[(String, Value)]) -> Value {
    let mut sample = usual.clone();
    sample.set_path("run", Value::from(format!("TEST-{:06X}", clock::seed() & 0xFF_FFFF)));
    let now = clock::Clock::now(&clock::SystemClock).to_string();
    sample.set_path("today", Value::from(now.split('T').next().unwrap_or_default()));
    for (name, value) in given {
        sample.set_path(name, value.clone());
    }
    sample
}

/// Asks whether test documents may be written.
fn confirm(contract: &ConnectorDef) -> Result<(), CliError> {
    let address = match &contract.base_url {
        Setting::Ref { reference, default } => read_reference(reference).or_else(|| default.clone()),
        Setting::Plain(address) => Some(address.clone()),
    };
    let host = address.and_then(|address| Some(reqwest::Url::parse(&address).ok()?.host_str()?.to_owned()));
    let warning = format!(
        "this writes test documents to {} at {}",
        contract.title,
        host.as_deref().unwrap_or("its address")
    );
    if !std::io::stdin().is_terminal() {
        return Err(CliError::input(format!("{warning}; nothing was written")).fix("add --yes"));
    }
    note(format_args!("Careful: {warning}.\nPosted documents cannot be deleted. Continue? [y/N]"));
    let answer = std::io::stdin().lines().next().and_then(Result::ok).unwrap_or_default();
    if matches!(answer.trim().to_lowercase().as_str(), "y" | "yes") {
        Ok(())
    } else {
        Err(CliError::refusal("nothing was written"))
    }
}
