//! Access to the node: checks the tokens from the settings, or the node's own token, and signs people in with an identity provider.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use secrecy::{ExposeSecret, SecretString};
use syncline_api::Privileges;
use syncline_base::clock::SharedClock;
use syncline_base::config::{CallerSettings, Role, Settings, TokenSettings};
use syncline_base::guard::programs::ProgramVerifier;
use syncline_base::guard::sign_on::SignOn;
use syncline_base::guard::{CallerLimits, CallerScope, Guard, LOCAL, NamedToken, own};
use syncline_base::secret;
use syncline_base::secret::renew::{Renewable, Renewal};
use syncline_connector::http::wire::Wire;
use syncline_connector::{OpenIdKeySet, OpenIdProvider};
use syncline_integration::Integration;

use crate::Error;

/// Creates the guard according to the settings.
pub(crate) fn build_guard(settings: &Settings, clock: &SharedClock) -> Result<Guard, Error> {
    if settings.auth.open {
        tracing::warn!(
            "auth.open: everyone who can reach the loopback address is admin, even through a proxy; remove it to use tokens"
        );
        return Ok(Guard::open(clock.clone()));
    }
    Ok(Guard::new(load_tokens(settings)?, clock.clone()))
}

/// Returns the renewal for tokens in files.
pub(crate) fn build_token_renewal(settings: &Settings, guard: &Guard) -> Renewal {
    let files = if has_own_token(settings) {
        vec![own::path(&settings.node.data_dir)]
    } else {
        settings.auth.tokens.iter().filter_map(|token| token.token.file().map(Path::to_owned)).collect()
    };
    let settings = settings.clone();
    guard.renewal(files, move || load_tokens(&settings).map_err(|error| error.to_string()))
}

/// Lets people sign in with the identity provider of the settings, if there is one. Returns the renewal for a client secret in a file.
pub(crate) fn set_up_sign_on(
    settings: &Settings,
    guard: &Guard,
    wire: &Arc<dyn Wire>,
    clock: &SharedClock,
) -> Result<Option<Renewal>, Error> {
    let oidc = &settings.auth.oidc;
    let Some(reference) = oidc.client_secret.clone().filter(|_| oidc.issuer.is_some()) else {
        return Ok(None);
    };
    let unusable =
        |error: secret::Error| Error::Setting { key: "auth.oidc.client_secret", why: error.to_string() };
    let secret = Arc::new(Renewable::new(reference.resolve().map_err(unusable)?));
    let provider = OpenIdProvider::new(oidc.clone(), secret.clone(), wire.clone(), clock.clone());
    guard.set_sign_on(SignOn::new(oidc.clone(), Arc::new(provider), secret.clone(), clock.clone()));
    let files = reference.file().map(Path::to_owned).into_iter().collect();
    Ok(Some(Renewal::new("auth.oidc.client_secret", files, &secret, move |secret| {
        secret.replace(reference.resolve().map_err(|error| error.to_string())?);
        Ok(())
    })))
}

/// Sets the limits of tokens and programs, and lets programs sign in with their provider.
pub(crate) fn set_up_callers(
    settings: &Settings,
    integration: &Integration,
    guard: &Guard,
    wire: &Arc<dyn Wire>,
    clock: &SharedClock,
) {
    let limits = settings.auth.list_callers().filter_map(|caller| {
        Some((caller.name.to_owned(), CallerLimits::new(resolve_scope(&caller, integration), caller.rate)?))
    });
    guard.set_limits(limits.collect());
    let programs = &settings.auth.programs;
    if let Some(issuer) = programs.issuer.clone() {
        let keys = Arc::new(OpenIdKeySet { issuer, wire: wire.clone() });
        guard.set_programs(ProgramVerifier::new(programs.clone(), keys, clock.clone()));
    }
}

/// Finds the views and commands that a caller is limited to. An unknown one is no error: a deployment may add or remove it.
fn resolve_scope(caller: &CallerSettings<'_>, integration: &Integration) -> Option<CallerScope> {
    caller.views.or(caller.commands)?;
    let mut scope = CallerScope::default();
    for wanted in caller.views.unwrap_or_default() {
        let views = integration
            .views
            .keys()
            .filter(|(name, version)| name == wanted || format!("{name}/{version}") == *wanted);
        let views: Vec<_> = views.cloned().collect();
        if views.is_empty() {
            tracing::warn!(caller = caller.name, view = wanted, "limited to an unknown view");
        }
        scope.views.extend(views);
    }
    for wanted in caller.commands.unwrap_or_default() {
        let processes = integration.catalog.iter().filter(|process| {
            process.messages.get(wanted.as_str()).is_some_and(|message| message.is_command)
        });
        let commands: Vec<_> = processes.map(|process| (process.name.to_string(), wanted.clone())).collect();
        if commands.is_empty() {
            tracing::warn!(caller = caller.name, command = wanted, "limited to an unknown command");
        }
        scope.commands.extend(commands);
    }
    Some(scope)
}

/// Tells the command line and the log where the node's own token is, if it has one.
pub(crate) fn announce_own_token(settings: &Settings, listens: SocketAddr) -> Option<own::TokenNote> {
    if !has_own_token(settings) {
        return None;
    }
    let token = own::path(&settings.node.data_dir);
    tracing::info!(token = %token.display(), "auth.tokens is empty; using the node's own token. `syncline sign-in` signs in a browser");
    own::TokenNote::write(listens, &settings.node.data_dir)
}

fn has_own_token(settings: &Settings) -> bool {
    settings.auth.tokens.is_empty() && !settings.auth.open
}

fn load_tokens(settings: &Settings) -> Result<Vec<NamedToken>, Error> {
    let named = |name: &str, standing, token: Result<SecretString, secret::Error>| match token {
        Ok(token) => Ok((name.to_owned(), standing, token)),
        Err(error) => Err(Error::Token { name: name.to_owned(), error }),
    };
    if has_own_token(settings) {
        let own = own::read_or_create(&settings.node.data_dir);
        return Ok(vec![named(LOCAL, Role::Admin.into(), own)?]);
    }
    let tokens = settings.auth.tokens.iter();
    let standing =
        |token: &TokenSettings| Privileges { role: token.role, groups: token.groups.clone().into() };
    let all: Vec<NamedToken> = tokens
        .map(|token| named(&token.name, standing(token), token.token.resolve_token()))
        .collect::<Result<_, _>>()?;
    for (index, (name, _, token)) in all.iter().enumerate() {
        let same = |(_, _, other): &&NamedToken| other.expose_secret() == token.expose_secret();
        if let Some((other, ..)) = all[..index].iter().find(same) {
            return Err(Error::SharedToken { name: name.clone(), other: other.clone() });
        }
    }
    Ok(all)
}
