//! Finds the server that holds a slot: the only server, the primary of a group, or a master of a Redis Cluster.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use redis::{Client, ConnectionAddr, ConnectionInfo, IntoConnectionInfo as _, TlsCertificates, Value};
use secrecy::ExposeSecret as _;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::RedisCredentials;
use super::line::{RedisConnection, RedisEndpoint};
use super::loader::LoadQueue;
use super::names::SLOTS;
use super::primaries::PrimaryWatch;
use super::reply;
use super::shared::RedisContext;
use super::writer::Writers;
use crate::Error;

/// Minimum time between two look-ups of the servers.
const ASK_PAUSE: Duration = Duration::from_millis(50);

/// A server that takes writes.
#[derive(Debug)]
pub(super) struct Server {
    pub(super) place: Arc<RedisEndpoint>,
    /// The connection for reading calls.
    pub(super) reader: Arc<RedisConnection>,
    pub(super) loads: LoadQueue,
    pub(super) writers: Writers,
}

/// All known servers.
#[derive(Debug)]
pub(super) struct Servers {
    shared: Arc<RedisContext>,
    map: RwLock<Arc<SlotMap>>,
    /// Held during a look-up of the servers. Holds the time of the last one, and the reason if it failed.
    asked: Mutex<Option<(Instant, Option<String>)>>,
    /// Set for a group that is listed with several addresses.
    primaries: Option<Arc<PrimaryWatch>>,
}

/// The servers by slot range.
#[derive(Debug, Default)]
pub(super) struct SlotMap {
    ranges: Vec<(u16, u16, Arc<Server>)>,
}

impl SlotMap {
    fn server(&self, slot: u16) -> Option<&Arc<Server>> {
        self.ranges
            .iter()
            .find(|(first, last, _)| (*first..=*last).contains(&slot))
            .map(|(_, _, server)| server)
    }

    fn find_by_address(&self, address: &str) -> Option<&Arc<Server>> {
        self.ranges.iter().map(|(_, _, server)| server).find(|server| server.place.address == address)
    }
}

impl Servers {
    pub(super) fn new(shared: Arc<RedisContext>) -> Result<Self, Error> {
        let to_place = |url: &String| {
            let info = parse_address(url, &shared)?;
            Ok(RedisEndpoint { address: info.addr().to_string(), info, shared: shared.clone() })
        };
        let places = shared.options.urls.iter().map(to_place).collect::<Result<Vec<_>, Error>>()?;
        let primaries =
            (places.len() > 1 && !shared.options.cluster_mode).then(|| PrimaryWatch::start(places));
        Ok(Self { shared, map: RwLock::default(), asked: Mutex::default(), primaries })
    }

    /// Returns a slot of each known server.
    pub(super) fn list_one_slot_each(&self) -> Vec<u16> {
        let map = self.map();
        let slots: BTreeMap<_, _> =
            map.ranges.iter().map(|(first, _, server)| (&server.place.address, *first)).collect();
        slots.into_values().collect()
    }

    /// Returns the number of the known range that contains `slot`. All slots of a range are on one server.
    pub(super) fn find_range(&self, slot: u16) -> Option<usize> {
        self.map.read().ranges.iter().position(|(first, last, _)| (*first..=*last).contains(&slot))
    }

    fn check_one_primary(&self) -> Result<(), Error> {
        self.primaries.as_ref().map_or(Ok(()), |primaries| primaries.check())
    }

    /// Uses `access` for new connections, if it is valid.
    pub(super) fn replace_access(&self, access: RedisCredentials) -> Result<(), Error> {
        for url in &self.shared.options.urls {
            client(parse_address(url, &self.shared)?, &access)?;
        }
        self.shared.access.replace(access);
        Ok(())
    }

    fn map(&self) -> Arc<SlotMap> {
        self.map.read().clone()
    }

    /// Returns the server of a slot, looking it up if it is not known.
    pub(super) async fn find_for_slot(&self, slot: u16) -> Result<Arc<Server>, Error> {
        self.check_one_primary()?;
        let map = self.map();
        if let Some(server) = map.server(slot) {
            return Ok(server.clone());
        }
        self.refresh(&map).await?;
        let found = self.map().server(slot).cloned();
        found.ok_or_else(|| {
            Error::Unavailable(format!("no redis server holds slot {slot}: the cluster is not whole"))
        })
    }

    /// Looks up the servers again, because one turned out to be the wrong one or could not be reached.
    pub(super) async fn renew(&self) -> Result<(), Error> {
        let map = self.map();
        self.refresh(&map).await
    }

    async fn refresh(&self, known: &Arc<SlotMap>) -> Result<(), Error> {
        let wanted = Instant::now();
        let mut asked = self.asked.lock().await;
        if !Arc::ptr_eq(known, &self.map()) {
            return Ok(());
        }
        // Another caller was faster, and its answer is as new as ours would be. This also limits how often many waiting callers ask.
        if let Some((at, why)) = &*asked
            && (*at >= wanted || at.elapsed() < ASK_PAUSE)
        {
            return why.clone().map_or(Ok(()), |why| Err(Error::Unavailable(why)));
        }
        let found = if self.shared.options.cluster_mode {
            self.read_cluster(known).await
        } else {
            self.find_primary(known).await
        };
        *asked = Some((Instant::now(), found.as_ref().err().map(super::error_text)));
        let new = found?;
        let moved = !known.ranges.is_empty()
            && (new.ranges.len() != known.ranges.len()
                || new.ranges.iter().zip(&known.ranges).any(|(new, old)| {
                    (new.0, new.1, &new.2.place.address) != (old.0, old.1, &old.2.place.address)
                }));
        if moved {
            self.shared.doubt_held();
        }
        *self.map.write() = Arc::new(new);
        Ok(())
    }

    /// Finds the primary of the group: the only server that says it is one, if it passes its checks.
    async fn find_primary(&self, known: &SlotMap) -> Result<SlotMap, Error> {
        let look =
            futures::future::OptionFuture::from(self.primaries.as_ref().map(|primaries| primaries.look()));
        let (found, _) = tokio::join!(self.find_first_primary(known), look);
        self.check_one_primary().and(found)
    }

    async fn find_first_primary(&self, known: &SlotMap) -> Result<SlotMap, Error> {
        let mut reasons = Vec::new();
        for url in &self.shared.options.urls {
            let server = self.get_or_create(known, parse_address(url, &self.shared)?)?;
            match server.reader.check_primary().await {
                Ok(()) => return Ok(SlotMap { ranges: vec![(0, SLOTS - 1, server)] }),
                Err(error) => reasons.push(error),
            }
        }
        Err(combine_errors(&reasons))
    }

    /// Reads the slots of the cluster from the first server that answers.
    async fn read_cluster(&self, known: &SlotMap) -> Result<SlotMap, Error> {
        let mut reasons = Vec::new();
        let mut asked: Vec<Arc<Server>> = known.ranges.iter().map(|(_, _, server)| server.clone()).collect();
        for url in &self.shared.options.urls {
            asked.push(self.get_or_create(known, parse_address(url, &self.shared)?)?);
        }
        for server in asked {
            match server.place.read_cluster().await {
                Ok(value) => return self.read_slots(known, value),
                Err(error) => reasons.push(error),
            }
        }
        Err(combine_errors(&reasons))
    }

    fn read_slots(&self, known: &SlotMap, value: Value) -> Result<SlotMap, Error> {
        const WHAT: &str = "CLUSTER SLOTS";
        let mut ranges = Vec::new();
        let template = parse_address(&self.shared.options.urls[0], &self.shared)?;
        for range in reply::read_list(WHAT, value)? {
            let mut parts = reply::read_list(WHAT, range)?.into_iter();
            let mut next = || parts.next().unwrap_or(Value::Nil);
            let (first, last) = (reply::read_number(WHAT, next())?, reply::read_number(WHAT, next())?);
            let mut master = reply::read_list(WHAT, next())?.into_iter();
            let host = reply::read_text(WHAT, master.next().unwrap_or(Value::Nil))?;
            let port = reply::read_number(WHAT, master.next().unwrap_or(Value::Nil))?;
            let there = template.clone().set_addr(with_host(template.addr(), host, port));
            let address = there.addr().to_string();
            let server = match ranges
                .iter()
                .find(|(_, _, server): &&(u16, u16, Arc<Server>)| server.place.address == address)
            {
                Some((_, _, server)) => server.clone(),
                None => self.get_or_create(known, there)?,
            };
            ranges.push((first, last, server));
        }
        ranges.sort_by_key(|(first, ..)| *first);
        Ok(SlotMap { ranges })
    }

    /// Returns the server at this address, reusing it if it is known.
    fn get_or_create(&self, known: &SlotMap, info: ConnectionInfo) -> Result<Arc<Server>, Error> {
        let address = info.addr().to_string();
        if let Some(server) = known.find_by_address(&address) {
            return Ok(server.clone());
        }
        let place = Arc::new(RedisEndpoint { address, info, shared: self.shared.clone() });
        place.client()?;
        let reader = Arc::new(RedisConnection::new(place.clone()));
        Ok(Arc::new(Server {
            loads: LoadQueue::start(reader.clone()),
            reader,
            writers: Writers::start(&place, self.shared.options.writers),
            place,
        }))
    }
}

impl RedisEndpoint {
    /// Returns a client for new connections, with the current password and certificates.
    pub(super) fn client(&self) -> Result<Client, Error> {
        client(self.info.clone(), &self.shared.access.get())
    }

    async fn read_cluster(&self) -> Result<Value, Error> {
        let config = redis::AsyncConnectionConfig::new()
            .set_connection_timeout(Some(self.shared.options.response_timeout))
            .set_response_timeout(Some(self.shared.options.response_timeout));
        let mut connection = self
            .client()?
            .get_multiplexed_async_connection_with_config(&config)
            .await
            .map_err(|error| self.unavailable_error(&error))?;
        let mut command = redis::cmd("CLUSTER");
        command.arg("SLOTS");
        command.query_async(&mut connection).await.map_err(|error| {
            if error.is_io_error() {
                return self.unavailable_error(&error);
            }
            Error::Open(format!(
                "redis at {} is not a member of a Redis Cluster ({error}): set `journal.redis.cluster_mode` to false",
                self.address
            ))
        })
    }
}

fn client(mut info: ConnectionInfo, access: &RedisCredentials) -> Result<Client, Error> {
    let address = info.addr().to_string();
    if let Some(password) = &access.password {
        let settings = info.redis_settings().clone().set_password(password.expose_secret());
        info = info.set_redis_settings(settings);
    }
    let client = match access.ca.clone() {
        Some(ca) => Client::build_with_tls(info, TlsCertificates { client_tls: None, root_cert: Some(ca) }),
        None => Client::open(info),
    };
    client.map_err(|error| Error::Open(format!("redis at {address}: {error}")))
}

/// Parses an address, and adds the configured user.
fn parse_address(url: &str, shared: &RedisContext) -> Result<ConnectionInfo, Error> {
    let options = &shared.options;
    let info = url.into_connection_info().map_err(|error| {
        Error::Open(format!(
            "`{url}` is not an address of Redis: write redis://host:port or rediss://host:port ({error})"
        ))
    })?;
    let mut settings = info.redis_settings().clone();
    if let Some(user) = &options.user {
        settings = settings.set_username(user);
    }
    Ok(info.set_redis_settings(settings))
}

/// Returns an address with the same way of connecting, for another host and port.
fn with_host(template: &ConnectionAddr, host: String, port: u16) -> ConnectionAddr {
    match template {
        ConnectionAddr::TcpTls { insecure, tls_params, .. } => {
            ConnectionAddr::TcpTls { host, port, insecure: *insecure, tls_params: tls_params.clone() }
        }
        _ => ConnectionAddr::Tcp(host, port),
    }
}

/// Combines several errors into one. It is permanent only if all of them are.
fn combine_errors(reasons: &[Error]) -> Error {
    let text = |reasons: &[&Error]| {
        reasons.iter().map(|reason| super::error_text(reason)).collect::<Vec<_>>().join("; ")
    };
    let lasting: Vec<&Error> = reasons.iter().filter(|reason| !reason.is_transient()).collect();
    let passing: Vec<&Error> = reasons.iter().filter(|reason| reason.is_transient()).collect();
    // An unreachable server might still be the right one.
    if passing.is_empty() && !lasting.is_empty() {
        return match lasting.as_slice() {
            [Error::Open(text)] => Error::Open(text.clone()),
            several => Error::Open(text(several)),
        };
    }
    Error::Unavailable(text(&reasons.iter().collect::<Vec<_>>()))
}
