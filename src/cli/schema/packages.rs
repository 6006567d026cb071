//! Describes the settings, extra fields and hooks of packages: in the schema of `company.yaml`, and in the reference.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde_json::{Map, Value, json};
use syncline_integration::Files;
use syncline_integration::packages::{
    OWN, Package, PackageHook, PackageKind, PackageManifest, PackageSetting, UNPACKED, keys,
};
use syncline_model::document::{Reader, YamlNode};

use super::json::build_schema;
use crate::shipped::{list_packages, select_folder};

const INTRO: &str = "
## Packages

These are the settings, extra fields and hooks that [`company.yaml`](#company) can give each [package](../guides/packages.md). A `?` marks what may be null.
";

/// Returns the schema of `company.yaml`. The packages among `files` take the place of the built-in ones.
pub(super) fn build_company_schema(files: &Files) -> Value {
    let mut schema = build_schema(&keys::COMPANY);
    let [mut systems, mut uses]: [Map<String, Value>; 2] = Default::default();
    let (mut names, mut by_is) = (Vec::new(), Vec::new());
    for manifest in collect_manifests(files) {
        let (name, offer) = (&manifest.name, json!({"$ref": format!("#/$defs/{}", manifest.name)}));
        schema["$defs"][name] = build_offer(&manifest);
        if manifest.kind == PackageKind::System {
            let has_is = json!({"required": ["is"]});
            systems.insert(name.clone(), json!({"description": manifest.about, "if": has_is, "else": offer}));
            by_is.push(
                json!({"if": {"required": ["is"], "properties": {"is": {"const": name}}}, "then": offer}),
            );
            names.push(name.clone());
        } else {
            uses.insert(name.clone(), json!({"description": manifest.about, "allOf": [offer]}));
        }
    }
    let any_system = json!({"properties": {"is": {"enum": names}}, "allOf": by_is});
    let uses = json!([{"properties": uses, "additionalProperties": false}]);
    let top = &mut schema["properties"];
    top["systems"]["allOf"] = json!([{"properties": systems}, {"additionalProperties": any_system}]);
    top["uses"]["allOf"] = uses.clone();
    top["companies"]["additionalProperties"]["properties"]["uses"]["allOf"] = uses;
    for key in ["systems", "uses", "companies"] {
        top[key]["type"] = json!(["object", "null"]);
    }
    schema
}

/// Returns the manifests, each with what it inherits. Those that cannot be read are left to `lint`.
fn collect_manifests(files: &Files) -> Vec<PackageManifest> {
    let mut all: BTreeMap<String, Package> = list_packages().clone();
    for parent in [UNPACKED, OWN] {
        let folders = files.keys().filter_map(|path| path.strip_suffix("/package.yaml"));
        let folders =
            folders.filter(|folder| folder.rsplit_once('/').is_some_and(|(above, _)| above == parent));
        let read = folders
            .filter_map(|folder| Package::read(folder, select_folder(files, folder), &Reader::default()));
        all.extend(read.map(|package| (package.manifest.name.clone(), package)));
    }
    let find_base = |package: &Package| all.get(&package.manifest.based_on.as_ref()?.value);
    let inherit = |package: &Package| {
        // The limit ends a circle of bases.
        let bases = std::iter::successors(find_base(package), |base| find_base(base)).take(all.len());
        bases.fold(package.clone(), Package::lay_over).manifest
    };
    all.values().map(inherit).collect()
}

/// Returns the schema of what users may write for one package.
fn build_offer(manifest: &PackageManifest) -> Value {
    let settings = manifest.settings.iter().map(|(name, setting)| {
        let mut value = build_type(&setting.kind);
        value["description"] = describe_setting(setting).into();
        value["default"] = serde_json::from_str(&setting.default.to_json()).unwrap_or_default();
        (name.clone(), value)
    });
    let hooks = manifest.hooks.iter().map(|(name, hook)| {
        let description = format!("`{}`. {}", render_signature(name, hook), describe_hook(hook));
        (name.clone(), json!({"description": description}))
    });
    let extra = manifest.extra.iter();
    let extra =
        extra.map(|(name, about)| (name.clone(), json!({"description": about, "type": ["object", "null"]})));
    let close = |keys: Map<String, Value>| json!({"type": ["object", "null"], "properties": keys, "additionalProperties": false});
    let mut offer =
        json!({"properties": {"settings": close(settings.collect()), "hooks": close(hooks.collect())}});
    if manifest.kind != PackageKind::System {
        offer["properties"]["extra"] = close(extra.collect());
    }
    offer
}

fn build_type(kind: &YamlNode) -> Value {
    match (kind.as_list(), kind.as_text()) {
        (Some([inner]), _) => json!({"type": "array", "items": build_type(inner)}),
        (_, Some("number")) => json!({"type": "number"}),
        (_, Some("bool")) => json!({"type": "boolean"}),
        _ => json!({"type": "string"}),
    }
}

/// Returns the reference's chapter on the built-in packages, in Markdown.
pub(super) fn render_chapter() -> String {
    let mut page = INTRO.to_owned();
    for (name, Package { manifest, .. }) in list_packages() {
        let settings = manifest.settings.iter().map(|(name, setting)| {
            (format!("setting `{name}: {}`", render_type(&setting.kind)), describe_setting(setting))
        });
        let extra = manifest.extra.iter().map(|(name, about)| (format!("extra `{name}`"), about.clone()));
        let hooks = manifest.hooks.iter();
        let hooks = hooks
            .map(|(name, hook)| (format!("hook `{}`", render_signature(name, hook)), describe_hook(hook)));
        let rows: Vec<_> = settings.chain(extra).chain(hooks).collect();
        let base = manifest
            .based_on
            .as_ref()
            .map(|base| format!(" It has the settings and hooks of `{}`.", base.value));
        if base.is_some() || !rows.is_empty() {
            let _ = writeln!(page, "\n### {name}\n\n{}{}", manifest.about, base.unwrap_or_default());
        }
        if !rows.is_empty() {
            page.push_str("\n| name | meaning |\n|-|-|\n");
        }
        for (name, meaning) in rows {
            let _ = writeln!(page, "| {name} | {} |", meaning.replace('|', "\\|").replace('\n', " "));
        }
    }
    page
}

fn describe_setting(setting: &PackageSetting) -> String {
    format!(
        "{}{} Default: `{}`.",
        setting.about,
        describe_part(setting.with.as_deref()),
        setting.default.to_json()
    )
}

fn describe_hook(hook: &PackageHook) -> String {
    let default = hook.default.to_plain_text().unwrap_or_else(|| hook.default.to_json());
    format!("{}{} Default: `{default}`.", hook.about, describe_part(hook.with.as_deref()))
}

fn describe_part(with: Option<&str>) -> String {
    with.map_or_default(|part| format!(" Needs `{part}`."))
}

fn render_signature(name: &str, hook: &PackageHook) -> String {
    let mark = if hook.is_optional { "?" } else { "" };
    format!("{name}({}): {}{mark}", render_members(&hook.takes), render_type(&hook.returns))
}

fn render_type(kind: &YamlNode) -> String {
    match kind.as_list() {
        Some([inner]) => format!("[{}]", render_type(inner)),
        _ => kind.to_plain_text().unwrap_or_else(|| format!("{{{}}}", render_members(kind))),
    }
}

fn render_members(shape: &YamlNode) -> String {
    let members = shape.as_map().unwrap_or_default().iter();
    members.map(|(key, kind)| format!("{}: {}", key.text, render_type(kind))).collect::<Vec<_>>().join(", ")
}
