//! Data piggybacked on gossip probes: node metadata (cards), and the highest known epoch of each shard.
//!
//! Both only grow: a card by (boot number, version), an epoch by itself. So they may arrive late, twice or in any order.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::BufMut as _;
use foca::{BroadcastHandler, Invalidates};
use parking_lot::{Mutex, MutexGuard};
use syncline_base::intake::SpoolReport;
use syncline_model::id::{Epoch, NodeId, SHARDS, ShardId};
use syncline_model::time::Timestamp;

use super::card::NodeCard;
use super::peer::SwimPeer;
use super::wire::{DatagramError, DatagramReader};

/// Maximum number of cards to keep. Beyond it, cards of unknown nodes are ignored.
const CARDS_MAX: usize = 1_024;

const CARD: u8 = 1;
const EPOCH: u8 = 2;

/// A card with its boot number and version. The greater pair is the newer card.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct VersionedCard {
    pub(super) boot: u64,
    pub(super) version: u64,
    pub(super) card: NodeCard,
    /// Follows the card on the wire, where release 0.4 ignores it and still passes it on.
    pub(super) spool: Option<SpoolReport>,
}

/// Begins a report of a spool after a card.
const SPOOL: u8 = 1;

fn put_spool(to: &mut Vec<u8>, report: &SpoolReport) {
    to.put_u8(SPOOL);
    to.put_u64(report.disk);
    to.put_i64(report.began.0);
    to.put_u64(report.requests);
    to.put_i64(report.oldest.map_or(i64::MAX, |oldest| oldest.0));
}

fn read_spool(from: &mut DatagramReader<'_>) -> Option<SpoolReport> {
    from.read_u8().ok().filter(|kind| *kind == SPOOL)?;
    let mut next = || from.read_u64().ok();
    let (disk, began, requests, oldest) = (next()?, next()?.cast_signed(), next()?, next()?.cast_signed());
    Some(SpoolReport {
        disk,
        began: Timestamp(began),
        requests,
        oldest: (oldest < i64::MAX).then_some(Timestamp(oldest)),
    })
}

/// The newest cards and epochs.
#[derive(Debug, Default)]
pub(super) struct News {
    pub(super) cards: BTreeMap<NodeId, VersionedCard>,
    pub(super) epochs: BTreeMap<ShardId, Epoch>,
    /// True if a card has changed since this was last reset.
    pub(super) changed: bool,
}

impl News {
    /// Stores a card. Returns true if it is newer than the known one.
    pub(super) fn add_card(&mut self, versioned: VersionedCard) -> bool {
        let version = |versioned: &VersionedCard| (versioned.boot, versioned.version);
        let known = self.cards.get(&versioned.card.node);
        let full = known.is_none() && self.cards.len() >= CARDS_MAX;
        let is_news = !full && known.is_none_or(|known| version(known) < version(&versioned));
        if is_news {
            self.cards.insert(versioned.card.node.clone(), versioned);
            self.changed = true;
        }
        is_news
    }

    /// Stores an epoch. Returns true if it is higher than the known one.
    pub(super) fn add_epoch(&mut self, shard: ShardId, epoch: Epoch) -> bool {
        let known = self.epochs.entry(shard).or_default();
        let is_news = *known < epoch;
        *known = epoch.max(*known);
        is_news
    }
}

/// The newest cards and epochs, shared by the task and its readers.
#[derive(Debug, Clone, Default)]
pub(super) struct SharedNews(Arc<Mutex<News>>);

impl SharedNews {
    /// Locks the news. Ignores poisoning: no code panics while holding the lock, and each map stays valid.
    pub(super) fn lock(&self) -> MutexGuard<'_, News> {
        self.0.lock()
    }
}

/// One piece of news.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum NewsItem {
    Card(VersionedCard),
    Epoch(ShardId, Epoch),
}

impl NewsItem {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(128);
        match self {
            Self::Card(versioned) => {
                bytes.put_u8(CARD);
                bytes.put_u64(versioned.boot);
                bytes.put_u64(versioned.version);
                versioned.card.encode(&mut bytes);
                if let Some(report) = &versioned.spool {
                    put_spool(&mut bytes, report);
                }
            }
            Self::Epoch(shard, epoch) => {
                bytes.put_u8(EPOCH);
                bytes.put_u16(shard.0);
                bytes.put_u64(epoch.0);
            }
        }
        bytes
    }

    /// Decodes an item. Returns `None` for a kind of news that only newer versions know.
    fn decode(bytes: &[u8]) -> Result<Option<Self>, DatagramError> {
        let mut from = DatagramReader(bytes);
        match from.read_u8()? {
            CARD => {
                let (boot, version) = (from.read_u64()?, from.read_u64()?);
                let card = NodeCard::read(&mut from)?;
                Ok(Some(Self::Card(VersionedCard { boot, version, card, spool: read_spool(&mut from) })))
            }
            EPOCH => match (ShardId(from.read_u16()?), Epoch(from.read_u64()?)) {
                (shard, _) if shard.0 >= SHARDS => Err(DatagramError("there is no such shard")),
                (shard, epoch) => Ok(Some(Self::Epoch(shard, epoch))),
            },
            _ => Ok(None),
        }
    }
}

/// The subject of a broadcast. A newer broadcast replaces an older one with the same key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum NewsKey {
    Card(NodeId),
    Epoch(ShardId),
}

impl Invalidates for NewsKey {
    fn invalidates(&self, other: &Self) -> bool {
        self == other
    }
}

/// Passes news on, and drops items that are already known.
#[derive(Debug)]
pub(super) struct NewsHandler {
    pub(super) own: NodeId,
    pub(super) news: SharedNews,
}

impl BroadcastHandler<SwimPeer> for NewsHandler {
    type Key = NewsKey;
    type Error = DatagramError;

    /// Without a sender the news is this node's own, and is always sent.
    fn receive_item(
        &mut self,
        data: &[u8],
        sender: Option<&SwimPeer>,
    ) -> Result<Option<NewsKey>, DatagramError> {
        let Some(item) = NewsItem::decode(data)? else { return Ok(None) };
        let mut news = self.news.lock();
        let (key, is_news) = match item {
            NewsItem::Card(versioned) if versioned.card.node == self.own && sender.is_some() => {
                return Ok(None);
            }
            NewsItem::Card(versioned) => {
                (NewsKey::Card(versioned.card.node.clone()), news.add_card(versioned))
            }
            NewsItem::Epoch(shard, epoch) => (NewsKey::Epoch(shard), news.add_epoch(shard, epoch)),
        };
        Ok((is_news || sender.is_none()).then_some(key))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::card::tests::card;
    use super::super::peer::Incarnation;
    use super::*;

    fn handler() -> NewsHandler {
        NewsHandler { own: NodeId("n1".into()), news: SharedNews::default() }
    }

    fn peer() -> SwimPeer {
        let addr = "127.0.0.1:1".parse().unwrap();
        SwimPeer { node: NodeId("n2".into()), addr, life: Incarnation::default() }
    }

    fn versioned(node: &str, boot: u64, version: u64) -> NewsItem {
        NewsItem::Card(VersionedCard { boot, version, card: card(node), spool: None })
    }

    #[test]
    fn news_is_passed_on_once_and_old_news_never() {
        let mut handler = handler();
        let mut receive = |item: NewsItem| handler.receive_item(&item.encode(), Some(&peer())).unwrap();
        let about = Some(NewsKey::Card(NodeId("n2".into())));
        assert_eq!(receive(versioned("n2", 1, 5)), about);
        assert_eq!(receive(versioned("n2", 1, 5)), None);
        assert_eq!(receive(versioned("n2", 1, 4)), None);
        assert_eq!(receive(versioned("n2", 2, 0)), about, "a restart begins anew");
        assert_eq!(receive(versioned("n2", 1, 6)), None);
        assert_eq!(receive(NewsItem::Epoch(ShardId(3), Epoch(9))), Some(NewsKey::Epoch(ShardId(3))));
        assert_eq!(receive(NewsItem::Epoch(ShardId(3), Epoch(8))), None);
        assert_eq!(handler.news.lock().epochs[&ShardId(3)], Epoch(9));
    }

    #[test]
    fn what_we_say_of_ourselves_is_ours_alone_and_said_as_often_as_we_wish() {
        let mut handler = handler();
        assert_eq!(handler.receive_item(&versioned("n1", 9, 9).encode(), Some(&peer())), Ok(None));
        assert!(handler.news.lock().cards.is_empty());
        let own = versioned("n1", 1, 1).encode();
        assert!(handler.receive_item(&own, None).unwrap().is_some());
        assert!(handler.receive_item(&own, None).unwrap().is_some());
    }

    #[test]
    fn a_spool_follows_the_bytes_that_earlier_releases_read() {
        for oldest in [None, Some(Timestamp(5))] {
            let spool = Some(SpoolReport { disk: u64::MAX, began: Timestamp(7), requests: 3, oldest });
            let item = NewsItem::Card(VersionedCard { boot: 1, version: 2, card: card("n2"), spool });
            assert!(item.encode().starts_with(&versioned("n2", 1, 2).encode()));
            assert_eq!(NewsItem::decode(&item.encode()), Ok(Some(item)));
        }
    }

    #[test]
    fn what_a_newer_node_tells_is_passed_over() {
        assert_eq!(handler().receive_item(&[200, 1, 2, 3], Some(&peer())), Ok(None));
        let beyond = NewsItem::Epoch(ShardId(SHARDS), Epoch(1)).encode();
        assert!(handler().receive_item(&beyond, Some(&peer())).is_err());
    }

    proptest! {
        #[test]
        fn any_bytes_are_read_without_a_panic(kind in 0..4_u8, rest in prop::collection::vec(any::<u8>(), 0..300)) {
            let _ = handler().receive_item(&[&[kind], &rest[..]].concat(), Some(&peer()));
        }
    }
}
