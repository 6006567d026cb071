//! Tells the other nodes of this node's spools, and keeps track of theirs, so that timers wait for the requests in them.
//!
//! Spools fill while the store is away, so the news travels by gossip. Once a node is gone with a spool, the note `spool/<node>:<time>`
//! has its last report, and an exception of the same name is open. The node closes that when it is back with the same disk and its
//! requests are processed. Otherwise a person does, and so accepts the loss.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_actors::id::{EntityId, NodeId};
use syncline_actors::time::Timestamp;
use syncline_api::SpoolInfo;
use syncline_base::clock::SharedClock;
use syncline_base::intake::{SpoolLevel, SpoolReport};
use syncline_base::telemetry;
use syncline_host::UPKEEP;
use syncline_intake::Intake;
use syncline_journal::{Error, SharedJournal};
use syncline_routing::{ClusterMembership, Router};

use crate::upkeep;

/// The time between two reports of the own spools, and between two readings of the notes.
const ANNOUNCE_EVERY: Duration = Duration::from_millis(250);
const READ_EVERY: Duration = Duration::from_secs(1);

/// Prefix of the notes.
const GONE: &str = "spool/";

/// A node's knowledge of the spools in its cluster.
#[derive(Debug)]
pub struct SpoolWatch {
    journal: SharedJournal,
    router: Router,
    cluster: Option<Arc<ClusterMembership>>,
    clock: SharedClock,
    known: Mutex<KnownSpools>,
}

#[derive(Debug, Default)]
struct KnownSpools {
    own: Option<SpoolReport>,
    /// The last report of each other disk that has batches.
    heard: BTreeMap<u64, HeardSpool>,
    /// The node and the report in each note, by the note's name.
    noted: BTreeMap<String, (String, SpoolReport)>,
}

#[derive(Debug, Clone)]
struct HeardSpool {
    node: NodeId,
    boot: u64,
    report: SpoolReport,
    is_gone: bool,
    /// True once the store knows that its node is gone. The note then counts in its place.
    is_noted: bool,
}

impl KnownSpools {
    /// Takes in the newest report of a node, which may be down by now.
    fn hear(&mut self, node: NodeId, boot: u64, report: Option<SpoolReport>) {
        let Some(report) = report else {
            // A later run may have another disk, and says nothing about this one.
            return self.heard.retain(|_, heard| heard.node != node || heard.boot != boot);
        };
        if self.heard.get(&report.disk).is_none_or(|heard| (heard.boot, heard.report) != (boot, report)) {
            self.heard
                .insert(report.disk, HeardSpool { node, boot, report, is_gone: false, is_noted: false });
        }
    }
}

impl SpoolWatch {
    pub fn new(
        journal: &SharedJournal,
        router: &Router,
        cluster: Option<Arc<ClusterMembership>>,
        clock: &SharedClock,
    ) -> Self {
        let (journal, router, clock) = (journal.clone(), router.clone(), clock.clone());
        Self { journal, router, cluster, clock, known: Mutex::default() }
    }

    /// Returns the spools that have batches, each with its node and whether that is gone. Does not use the store.
    fn list_reports(&self) -> Vec<(String, SpoolReport, bool)> {
        self.listen();
        let known = self.known.lock();
        let own = known.own.map(|report| (self.router.host().node().to_string(), report, false));
        let heard = known.heard.values().filter(|heard| !heard.is_noted);
        let mut all: Vec<_> =
            heard.map(|heard| (heard.node.to_string(), heard.report, heard.is_gone)).chain(own).collect();
        for (node, report) in known.noted.values() {
            if all.iter().all(|(_, newer, _)| newer.disk != report.disk) {
                all.push((node.clone(), *report, true));
            }
        }
        all
    }

    /// Returns the arrival of the oldest spooled request in the cluster that is not processed yet.
    pub fn find_oldest(&self) -> Option<Timestamp> {
        self.list_reports().into_iter().filter_map(|(_, report, _)| report.oldest).min()
    }

    /// Returns the spools that have batches, as operators see them.
    pub fn describe(&self) -> Vec<SpoolInfo> {
        let show = |(node, report, is_gone): (String, SpoolReport, bool)| SpoolInfo {
            node,
            requests: report.requests,
            oldest: report.oldest.map(|at| at.to_string()),
            is_gone,
        };
        let mut spools: Vec<_> = self.list_reports().into_iter().map(show).collect();
        spools.sort_by(|one, other| one.node.cmp(&other.node));
        spools
    }

    fn listen(&self) {
        let Some(cluster) = &self.cluster else { return };
        let (mut known, members) = (self.known.lock(), cluster.members());
        for (node, boot, report) in cluster.list_spools() {
            if node != *cluster.node() {
                known.hear(node, boot, report);
            }
        }
        for heard in known.heard.values_mut() {
            heard.is_gone = members.get(&heard.node).is_none_or(|member| member.boot != heard.boot);
            heard.is_noted &= heard.is_gone;
        }
    }

    /// Reads which nodes are gone with a spool. Call it once before the first timer fires.
    pub async fn read_notes(&self) -> Result<(), Error> {
        let notes = self.journal.notes().await?;
        let read = |(key, text): (&String, &String)| {
            Some((key.strip_prefix(GONE)?.to_owned(), serde_json::from_str(text).ok()?))
        };
        self.known.lock().noted = notes.iter().filter_map(read).collect();
        Ok(())
    }

    /// Runs until it is dropped, which is safe at any moment. `disk` is the id of this node's spools.
    pub async fn run(self: Arc<Self>, intake: Arc<Intake>, disk: u64) {
        let announcing = async {
            loop {
                self.announce(disk, &intake.measure_spools());
                self.listen();
                tokio::time::sleep(ANNOUNCE_EVERY).await;
            }
        };
        let following = async {
            loop {
                tokio::time::sleep(READ_EVERY).await;
                if let Err(error) = self.follow_gone(disk).await {
                    tracing::debug!(%error, "spools of nodes that are gone not followed");
                }
            }
        };
        tokio::join!(announcing, following);
    }

    fn announce(&self, disk: u64, levels: &[SpoolLevel]) {
        let (now, mut known) = (self.clock.now(), self.known.lock());
        for level in levels {
            telemetry::record_spool(level, now);
        }
        let oldest = levels.iter().filter_map(|level| level.oldest).min();
        // An exception that was closed does not open again, so each new filling has a time of its own.
        let continued = known.own.filter(|own| own.oldest.is_some() || oldest.is_none());
        let report = levels.iter().any(|level| level.bytes > 0).then(|| SpoolReport {
            disk,
            began: continued.map_or(now, |own| own.began),
            requests: levels.iter().map(|level| level.requests).sum(),
            oldest,
        });
        if std::mem::replace(&mut known.own, report) != report
            && let Some(cluster) = &self.cluster
        {
            cluster.announce_spool(report);
        }
    }

    /// Notes the nodes that are gone with a spool, and keeps their exceptions up to date.
    async fn follow_gone(&self, disk: u64) -> Result<(), Error> {
        let gone: Vec<_> = self
            .known
            .lock()
            .heard
            .values()
            .filter(|heard| heard.is_gone && !heard.is_noted)
            .cloned()
            .collect();
        for HeardSpool { node, report, .. } in &gone {
            let text = serde_json::to_string(&(&*node.0, report)).expect("it has text and numbers only");
            self.journal.set_note_once(&format!("{GONE}{node}:{}", report.began.0), &text).await?;
        }
        self.read_notes().await?;
        let noted = {
            let mut known = self.known.lock();
            for heard in known.heard.values_mut() {
                heard.is_noted |= gone.iter().any(|one| one.report == heard.report);
            }
            known.noted.clone()
        };
        for (name, (node, report)) in noted {
            let is_settled =
                report.disk == disk && self.known.lock().own.is_none_or(|own| own.oldest.is_none());
            let has_ended = self.update_exception(&name, &describe_gone(&node, &report), is_settled).await;
            if has_ended.map_err(Error::Unavailable)? {
                self.release_key(&node).await?;
                self.journal.set_note(&format!("{GONE}{name}"), None).await?;
            }
        }
        Ok(())
    }

    /// Opens the exception of a note, or closes it if the spool `is_settled`. Returns true if it was closed before.
    async fn update_exception(&self, name: &str, problem: &str, is_settled: bool) -> Result<bool, String> {
        let key = format!("spool:{name}");
        let entity = EntityId::new(UPKEEP, &key).map_err(|error| error.to_string())?;
        let problem = match self.router.state(&entity).await.map_err(|error| error.to_string())? {
            None => Some(problem),
            Some(state) if state.ending.is_none() && is_settled => None,
            Some(state) => return Ok(state.ending.is_some()),
        };
        let reported = upkeep::report(&self.router, &key, problem, self.clock.now()).await;
        reported.map(|()| false).map_err(|error| error.to_string())
    }

    /// Lets erasures go on without the spool of a node. One that is up does that itself, as soon as its spools are empty.
    pub async fn release_key(&self, node: &str) -> Result<(), Error> {
        let is_up =
            self.cluster.as_ref().is_some_and(|all| all.members().get(&NodeId(node.into())).is_some());
        let Some(store) = self.journal.clone().open_intake().filter(|_| !is_up) else { return Ok(()) };
        store.release_spool_key(node).await.map_err(|error| Error::Unavailable(error.0))
    }
}

fn describe_gone(node: &str, report: &SpoolReport) -> String {
    let Some(oldest) = report.oldest else {
        return format!(
            "Node `{node}` went down before it had deleted its spool. All webhooks in it are processed. Start the node again, which \
             closes this exception. Or delete the folder `spool` in its data directory, and retry this exception so that erasures go on"
        );
    };
    format!(
        "Node `{node}` went down with acknowledged webhooks in its spool: about {}, since {oldest}. Deadlines from that time on and \
         erasures wait for them. Start the node again with its data directory, which closes this exception. If its disk is lost, ask \
         the senders to repeat their messages since then, and retry this exception afterwards",
        report.requests
    )
}
