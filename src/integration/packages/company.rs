//! Parses `company.yaml`: the companies, their systems, and how each package is adapted.

use jiff::tz::TimeZone;
use syncline_books::TieOutRules;
use syncline_model::document::{Fields, Item, Place, Spanned, YamlKind, YamlNode};
use syncline_model::id::parse_region;
use syncline_model::money::find_decimals;

use super::tree::check_name;
use crate::environment::Overlay;

/// The keys that describe one company.
const COMPANY_KEYS: [&str; 5] = ["zone", "currency", "region", "roles", "tie_out"];

/// Values by names that are checked once the packages are known.
pub(super) type NamedNodes = Vec<(Spanned<String>, YamlNode)>;

/// The content of `company.yaml`.
pub(super) struct CompanyFile {
    pub(super) place: Place,
    pub(super) since: Option<String>,
    /// At least one; the main one is first.
    pub(super) companies: Vec<LegalEntity>,
    pub(super) systems: Vec<ChosenSystem>,
    pub(super) uses: Vec<ChosenPackage>,
    pub(super) overlay: Overlay,
}

/// A company with books of its own.
pub(super) struct LegalEntity {
    /// Empty if the file has no `companies`.
    pub(super) name: String,
    pub(super) is_main: bool,
    pub(super) zone: String,
    pub(super) currency: Option<String>,
    pub(super) region: Option<Spanned<String>>,
    pub(super) roles: Vec<(Spanned<String>, Spanned<String>)>,
    pub(super) uses: Vec<(Spanned<String>, Adaptation)>,
    pub(super) tie_out: TieOutRules,
}

/// An entry of `systems`.
pub(super) struct ChosenSystem {
    pub(super) name: Spanned<String>,
    pub(super) package: Spanned<String>,
    pub(super) company: Option<Spanned<String>>,
    /// Set if it is outside its company's region: the list of further fields that it may get.
    pub(super) central: Option<YamlNode>,
    pub(super) since: Option<String>,
    pub(super) adaptation: Adaptation,
}

/// An entry of `uses`.
pub(super) struct ChosenPackage {
    pub(super) name: Spanned<String>,
    /// `None` for all that have a part for it.
    pub(super) systems: Option<Vec<Spanned<String>>>,
    pub(super) since: Option<String>,
    pub(super) extra: NamedNodes,
    pub(super) adaptation: Adaptation,
}

/// The settings and hooks that a user has written.
#[derive(Default)]
pub(super) struct Adaptation {
    pub(super) settings: NamedNodes,
    pub(super) hooks: NamedNodes,
}

impl LegalEntity {
    /// Returns its own name for a process, role or source. The main company keeps the plain ones, under which it has stored entities.
    pub(super) fn qualify(&self, name: &str, joint: char) -> String {
        if self.is_main { name.to_owned() } else { format!("{name}{joint}{}", self.name) }
    }
}

impl CompanyFile {
    /// Parses the file. The result is complete only if the reader has got no error.
    pub(super) fn parse(root: &Item<'_>) -> Option<Self> {
        let mut top = root.fields()?;
        let companies = parse_companies(&mut top);
        let zones: Vec<TimeZone> = companies.iter().filter_map(|one| TimeZone::get(&one.zone).ok()).collect();
        let file = Self {
            place: root.place().clone(),
            since: parse_since(&mut top, &zones),
            companies,
            systems: list_entries(&mut top, "systems")
                .into_iter()
                .map(|one| parse_system(one, &zones))
                .collect(),
            uses: list_entries(&mut top, "uses").into_iter().map(|one| parse_use(one, &zones)).collect(),
            overlay: Overlay::parse_parts(["connectors", "sources"].map(|key| list_entries(&mut top, key))),
        };
        // `first_run` reads it from the text, before any package is expanded.
        top.boolean("live", true);
        top.finish();
        Some(file)
    }
}

/// Returns the entries of a map that may be left out or empty, as it is when all its lines are comments.
fn list_entries<'n>(fields: &mut Fields<'n>, key: &str) -> Vec<(Spanned<String>, Item<'n>)> {
    fields.optional(key).filter(|item| !item.is_null()).and_then(|item| item.entries()).unwrap_or_default()
}

fn list_nodes(fields: &mut Fields<'_>, key: &str) -> NamedNodes {
    list_entries(fields, key).into_iter().map(|(name, item)| (name, item.node().clone())).collect()
}

/// Reads the keys of a map that may be empty.
fn read_keys<T: Default>(item: &Item<'_>, read: impl FnOnce(&mut Fields<'_>) -> T) -> T {
    let Some(mut fields) = (!item.is_null()).then(|| item.fields()).flatten() else { return T::default() };
    let value = read(&mut fields);
    fields.finish();
    value
}

fn parse_checked(
    fields: &mut Fields<'_>,
    key: &str,
    wanted: &str,
    is_valid: fn(&str) -> bool,
) -> Option<String> {
    let item = fields.optional(key)?;
    let text = item.node().as_text().filter(|text| is_valid(text));
    if text.is_none() {
        item.refuse(format!("{} is not allowed here", item.node().describe()), format!("write {wanted}"));
    }
    text.map(str::to_owned)
}

/// Returns the moment in UTC, to the second. A day begins with its first midnight in `zones` or in UTC, so that choosing a zone later
/// leaves no order out.
fn parse_since(fields: &mut Fields<'_>, zones: &[TimeZone]) -> Option<String> {
    fn read(text: &str) -> Option<jiff::Timestamp> {
        text.parse().or_else(|_| format!("{text}T00:00:00Z").parse()).ok()
    }
    let wanted = "a day, such as 2027-01-31, or a time, such as 2027-01-31T00:00:00+01:00";
    let text = parse_checked(fields, "since", wanted, |text| read(text).is_some())?;
    let midnight = format!("{text}T00:00:00").parse::<jiff::civil::DateTime>().ok();
    let local = zones.iter().filter_map(|zone| zone.to_timestamp(midnight?).ok());
    Some(format!("{:.0}", local.chain(read(&text)).min()?))
}

fn parse_adaptation(fields: &mut Fields<'_>) -> Adaptation {
    Adaptation { settings: list_nodes(fields, "settings"), hooks: list_nodes(fields, "hooks") }
}

fn parse_system((name, item): (Spanned<String>, Item<'_>), zones: &[TimeZone]) -> ChosenSystem {
    check_name(item.reader(), &name, &['_']);
    let (package, company, central, since, adaptation) = read_keys(&item, |fields| {
        (
            fields.optional_text("is"),
            fields.optional_text("company"),
            parse_central(fields),
            parse_since(fields, zones),
            parse_adaptation(fields),
        )
    });
    ChosenSystem {
        package: package.unwrap_or_else(|| name.clone()),
        name,
        company,
        central,
        since,
        adaptation,
    }
}

fn parse_central(fields: &mut Fields<'_>) -> Option<YamlNode> {
    let (is_central, listed) = (fields.boolean("central", false), fields.optional("may_leave"));
    if let Some(listed) = listed.as_ref().filter(|_| !is_central) {
        listed.refuse("only a central system is kept from getting all fields", "add `central: true`");
    }
    let none = || YamlNode { place: fields.item().place().clone(), kind: YamlKind::List(Vec::new()) };
    is_central.then(|| listed.map_or_else(none, |listed| listed.node().clone()))
}

fn parse_use((name, item): (Spanned<String>, Item<'_>), zones: &[TimeZone]) -> ChosenPackage {
    let (systems, since, extra, adaptation) = read_keys(&item, |fields| {
        let systems = fields.node("systems").map(|_| fields.texts("systems"));
        (systems, parse_since(fields, zones), list_nodes(fields, "extra"), parse_adaptation(fields))
    });
    ChosenPackage { name, systems, since, extra, adaptation }
}

fn parse_company(fields: &mut Fields<'_>) -> LegalEntity {
    let is_zone = |zone: &str| TimeZone::get(zone).is_ok();
    let zone = parse_checked(fields, "zone", "a time zone, such as Europe/Berlin", is_zone);
    let currency =
        parse_checked(fields, "currency", "a code such as EUR", |code| find_decimals(code).is_some());
    let roles =
        list_entries(fields, "roles").into_iter().filter_map(|(role, item)| Some((role, item.text()?)));
    let (zone, roles) = (zone.unwrap_or_else(|| "UTC".to_owned()), roles.collect());
    let tie_out = fields.optional("tie_out").map_or_default(|item| TieOutRules::parse(&item));
    let region = fields.optional("region").and_then(|item| parse_region(&item).and_then(|_| item.text()));
    LegalEntity {
        name: String::new(),
        is_main: true,
        zone,
        currency,
        region,
        roles,
        uses: Vec::new(),
        tie_out,
    }
}

fn parse_companies(top: &mut Fields<'_>) -> Vec<LegalEntity> {
    let entries = list_entries(top, "companies");
    let Some((first, _)) = entries.first() else { return vec![parse_company(top)] };
    for key in COMPANY_KEYS {
        if let Some(item) = top.optional(key) {
            item.refuse(
                format!("each company has its own `{key}`"),
                "move it below a company in `companies`",
            );
        }
    }
    let mut companies = Vec::new();
    for (name, item) in &entries {
        check_name(item.reader(), name, &['_']);
        let Some(mut fields) = item.fields() else { continue };
        let is_main = fields.boolean("main", entries.len() == 1);
        let uses = list_entries(&mut fields, "uses").into_iter();
        let uses = uses.map(|(name, item)| (name, read_keys(&item, parse_adaptation))).collect();
        companies.push(LegalEntity { name: name.value.clone(), is_main, uses, ..parse_company(&mut fields) });
        fields.finish();
    }
    // The order of the lines must not decide it: sorting them would hand one company's running orders to another.
    if companies.iter().filter(|company| company.is_main).count() != 1 {
        let fix = "write `main: true` for the one whose books were kept so far, and never change that";
        first.refuse(top.item().reader(), "exactly one company must be the main one", fix);
    }
    companies.sort_by_key(|company| (!company.is_main, company.name.clone()));
    companies
}
