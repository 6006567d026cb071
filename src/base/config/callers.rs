//! The settings of programs that call the API: their limits, and their sign-in with an identity provider.

use std::collections::BTreeSet;
use std::num::NonZeroU32;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::check::is_safe_address;
use super::{AuthSettings, Role};

const UNITS: [(&str, Duration); 3] =
    [("s", Duration::from_secs(1)), ("m", Duration::from_mins(1)), ("h", Duration::from_hours(1))];

/// A number of requests in a second, a minute or an hour, written `50/s`, `600/m` or `1000/h`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct RequestRate {
    pub(crate) requests: NonZeroU32,
    pub(crate) per: Duration,
}

impl TryFrom<String> for RequestRate {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let rate = text.split_once('/').and_then(|(requests, unit)| {
            let (_, per) = UNITS.into_iter().find(|(name, _)| *name == unit.trim())?;
            Some(Self { requests: requests.trim().parse().ok()?, per })
        });
        rate.ok_or_else(|| {
            format!("`{}` is not a rate; write e.g. `50/s`, `600/m` or `1000/h`", text.escape_debug())
        })
    }
}

impl From<RequestRate> for String {
    fn from(rate: RequestRate) -> Self {
        let (unit, _) = UNITS.into_iter().find(|(_, per)| *per == rate.per).expect("it was read with a unit");
        format!("{}/{unit}", rate.requests)
    }
}

/// `[auth.programs]`: programs that send access tokens of an OpenID provider.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ProgramSettings {
    /// The address of the provider, exactly as it calls itself.
    #[serde(default)]
    pub issuer: Option<String>,
    /// The name of Syncline's API in the claim `aud`.
    #[serde(default)]
    pub audience: Option<String>,
    /// The programs that are let in.
    pub clients: Vec<ProgramClient>,
}

/// One of `auth.programs.clients`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a table such as { name = \"portal\", role = \"viewer\", subject = \"…\" }"
)]
pub struct ProgramClient {
    /// Its name for the audit trail.
    pub name: String,
    /// The claim `sub` of its tokens.
    pub subject: String,
    /// Its role.
    pub role: Role,
    /// Its groups, for the rights of the integration.
    #[serde(default)]
    pub groups: Vec<String>,
    /// See [`CallerSettings::views`].
    pub views: Option<Vec<String>>,
    /// See [`CallerSettings::commands`].
    pub commands: Option<Vec<String>>,
    /// See [`CallerSettings::rate`].
    pub rate: Option<RequestRate>,
}

/// The limits of a token or a program. With `views` or `commands`, even empty ones, it reaches nothing else.
#[derive(Debug, Clone, Copy)]
pub struct CallerSettings<'s> {
    /// The setting that lists it.
    pub key: &'static str,
    /// Its name, which no other token or program has.
    pub name: &'s str,
    /// Its role.
    pub role: Role,
    /// The views that it may read: `name` for all versions, or `name/version`.
    pub views: Option<&'s [String]>,
    /// The commands that it may send.
    pub commands: Option<&'s [String]>,
    /// The requests that each node accepts from it.
    pub rate: Option<RequestRate>,
}

const CLIENTS: &str = "auth.programs.clients";

impl AuthSettings {
    /// Returns all tokens, then all programs.
    pub fn list_callers(&self) -> impl Iterator<Item = CallerSettings<'_>> {
        let tokens = self
            .tokens
            .iter()
            .map(|one| ("auth.tokens", &one.name, one.role, &one.views, &one.commands, one.rate));
        let programs = self
            .programs
            .clients
            .iter()
            .map(|one| (CLIENTS, &one.name, one.role, &one.views, &one.commands, one.rate));
        tokens.chain(programs).map(|(key, name, role, views, commands, rate)| CallerSettings {
            key,
            name,
            role,
            views: views.as_deref(),
            commands: commands.as_deref(),
            rate,
        })
    }

    /// Returns the mistakes in limits and programs, each with its key.
    pub(super) fn check_callers(&self) -> Vec<(&'static str, String)> {
        let mut found = self.check_provider();
        // A node without tokens has one that is called `local`.
        let (mut names, mut subjects) = (BTreeSet::from(["", crate::guard::LOCAL]), BTreeSet::from([""]));
        for CallerSettings { key, name, role, commands, .. } in self.list_callers() {
            if !names.insert(name.trim()) && key == CLIENTS {
                found.push((
                    key,
                    format!("the name `{name}` is empty or taken; give each program and token its own"),
                ));
            }
            if role < Role::Operator && commands.is_some_and(|commands| !commands.is_empty()) {
                found.push((
                    key,
                    format!("`{name}` could not send its `commands`; write `role = \"operator\"`"),
                ));
            }
        }
        for client in self.programs.clients.iter().filter(|client| !subjects.insert(&client.subject)) {
            found.push((
                CLIENTS,
                format!(
                    "the subject of `{}` is empty or taken; write the claim `sub` of its tokens",
                    client.name
                ),
            ));
        }
        found
    }

    fn check_provider(&self) -> Vec<(&'static str, String)> {
        let ProgramSettings { issuer, audience, clients } = &self.programs;
        let is_incomplete = issuer.is_none() || audience.as_ref().is_none_or(|name| name.trim().is_empty());
        let rules = [
            (
                !clients.is_empty() && is_incomplete,
                CLIENTS,
                "it needs `auth.programs.issuer` and `audience`; set both",
            ),
            (
                !clients.is_empty() && self.open,
                CLIENTS,
                "with `auth.open`, nobody signs in; remove one of the two",
            ),
            (
                issuer.as_ref().is_some_and(|issuer| !is_safe_address(issuer)),
                "auth.programs.issuer",
                "it is not safe; write `https://`, or `http://` for this machine only",
            ),
            (
                audience.is_some() && *audience == self.oidc.client_id,
                "auth.programs.audience",
                "people's id tokens have this audience too; give the API its own name at the provider",
            ),
        ];
        rules
            .into_iter()
            .filter(|(is_broken, ..)| *is_broken)
            .map(|(_, key, text)| (key, text.to_owned()))
            .collect()
    }
}
