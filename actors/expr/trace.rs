//! Notes which members of another system's document expressions read, while they read them.
//!
//! The text of an expression does not tell: members are read through functions, steps and computed names. A document's maps are shared,
//! so they are recognized by their addresses wherever they travel. Only what is read is visited. The log belongs to the thread, like the
//! budget, so nothing between its owner and the evaluator has to know it.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};
use std::sync::Arc;

use syncline_model::definitions::DataType;
use syncline_model::value::{Entries, SmolStr, Value};

use crate::Expr;

/// The name of the member that stands for all items of a list.
pub const ITEMS: &str = "*";

/// Maximum number of different members that are noted of one document.
const MEMBERS_MAX: usize = 512;

/// Room for this many is made at once.
const MEMBERS_USUAL: usize = 28;

/// Maximum number of different values that are noted of one member.
const VALUES_MAX: usize = 8;

thread_local! {
    static IS_ON: Cell<bool> = const { Cell::new(false) };
    static LOG: RefCell<ReadLog> = RefCell::default();
}

/// A set of the kinds of values.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ValueKinds(pub u8);

impl ValueKinds {
    /// Null, false, zero, and empty texts, lists and maps. Systems write any of them for "nothing", whatever the member's type is.
    pub const EMPTY: Self = Self(1);
    /// True.
    pub const BOOL: Self = Self(2);
    /// A number.
    pub const NUMBER: Self = Self(4);
    /// A text such as `12.50`.
    pub const NUMERIC_TEXT: Self = Self(8);
    /// Any other text.
    pub const TEXT: Self = Self(16);
    /// A list.
    pub const LIST: Self = Self(32);
    /// A map.
    pub const MAP: Self = Self(64);

    /// Returns the kind of a value.
    pub fn of(value: &Value) -> Self {
        let is_numeric = |text: &str| text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'.' | b'-'));
        match value {
            Value::Bool(true) => Self::BOOL,
            Value::Int(int) if *int != 0 => Self::NUMBER,
            Value::Decimal(decimal) if !decimal.is_zero() => Self::NUMBER,
            Value::Digits(_) => Self::NUMBER,
            Value::Text(text) if text.is_empty() => Self::EMPTY,
            Value::Text(text) if is_numeric(text) => Self::NUMERIC_TEXT,
            Value::Text(_) => Self::TEXT,
            Value::List(items) if !items.is_empty() => Self::LIST,
            Value::Map(entries) if !entries.is_empty() => Self::MAP,
            _ => Self::EMPTY,
        }
    }

    /// Returns the kinds of both.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns those that `other` does not have.
    #[must_use]
    pub const fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// Returns true if it has one of `other`.
    pub const fn has(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }
}

/// A text of a document that an expression has compared with texts of its own.
#[derive(Debug, Clone)]
pub struct ComparedValue {
    /// The text.
    pub text: SmolStr,
    /// True if it was one of them.
    pub is_named: bool,
    /// The one from which it differs only in letter case and separators.
    pub near: Option<SmolStr>,
}

/// The reads of one member, over all items of the lists around it.
#[derive(Debug, Clone, Default)]
pub struct MemberRead {
    /// The index of the member that it is in. The document itself has the index 0.
    pub parent: usize,
    /// Its name, or [`ITEMS`].
    pub name: SmolStr,
    /// The hash of its path, which is the same in every document.
    pub path_hash: u64,
    /// The number of reads that have found it.
    pub present: u32,
    /// The kinds of its values.
    pub kinds: ValueKinds,
    /// True if one of its values is a number with decimals.
    pub has_decimals: bool,
    /// The first map that lacked it.
    pub lacking: Option<Arc<Entries>>,
    /// The number of its values that are maps, and the first of them.
    pub maps: (u32, Option<Arc<Entries>>),
    /// Those of its values that were compared.
    pub values: Vec<ComparedValue>,
    /// The first expression that has read it.
    pub reader: Option<Expr>,
    /// True if its name was computed. It may then come from the document, and be anybody's data.
    pub is_computed: bool,
    /// The address of the map in which it was last read, and its value there if that is a text.
    last: (u64, Option<SmolStr>),
}

impl MemberRead {
    /// Returns true if no map had it.
    pub fn is_absent(&self) -> bool {
        self.present == 0 && self.lacking.is_some()
    }
}

/// The reads of one document.
#[derive(Debug, Clone)]
pub struct DocumentReads {
    /// The name of the documents that are like it.
    pub stream: Arc<str>,
    /// The document itself.
    pub body: Value,
    /// Its members, each after the one that it is in.
    pub members: Vec<MemberRead>,
    /// A hash of the values that were read. Two documents with the same one are the same record, as far as the mapping can tell.
    pub fingerprint: u64,
    /// True if something was read since the log's owner has last cleared this.
    pub is_fresh: bool,
    /// Set by the log's owner if the document reports an error, and so has a shape of its own.
    pub is_error: bool,
    /// The indexes of the members, by the hashes of their paths.
    places: HashedMap<u16>,
}

/// The reads of some documents.
#[derive(Debug, Clone, Default)]
pub struct ReadLog {
    /// The documents, in the order of their arrival.
    pub documents: Vec<DocumentReads>,
    /// The document and the member of each map, by its address.
    maps: HashedMap<(usize, u16)>,
    /// The document's own map for each copy with further members, by the copy's address.
    originals: HashedMap<Value>,
    /// Keeps those addresses from being used again.
    kept: Vec<Value>,
    /// The stream of the next document.
    expected: Option<Arc<str>>,
    reader: Option<Expr>,
    /// The document that was read last.
    last: usize,
}

/// A map whose keys are addresses or hashes.
pub type HashedMap<T> = HashMap<u64, T, BuildHasherDefault<NumberHasher>>;

/// Hashes a number with one multiplication.
#[derive(Debug, Default)]
pub struct NumberHasher(u64);

impl Hasher for NumberHasher {
    fn write(&mut self, _: &[u8]) {
        unreachable!("only numbers are hashed");
    }

    fn write_u64(&mut self, number: u64) {
        self.0 = mix(0, number);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

fn mix(hash: u64, part: u64) -> u64 {
    (hash ^ part).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(26)
}

/// Hashes a text quickly, by its length and its ends. The result is the same in every release.
pub fn hash_text(text: &str) -> u64 {
    let bytes = text.as_bytes();
    match (bytes.first_chunk(), bytes.last_chunk()) {
        (Some(first), Some(last)) => {
            mix(mix(bytes.len() as u64, u64::from_le_bytes(*first)), u64::from_le_bytes(*last))
        }
        _ => mix(mix(0, bytes.iter().fold(1, |all, byte| all << 8 | u64::from(*byte))), 0),
    }
}

/// Returns the hash of a member's path from that of the member around it, which is zero for the document.
pub fn hash_path(parent: u64, name: &str) -> u64 {
    let inner = name.as_bytes().get(8..name.len().saturating_sub(8)).unwrap_or_default();
    mix(inner.iter().fold(mix(parent, 1), |hash, byte| mix(hash, u64::from(*byte))), hash_text(name))
}

fn to_address(entries: &Arc<Entries>) -> u64 {
    Arc::as_ptr(entries).addr() as u64
}

/// Gives the log back to its owner, also after a panic.
struct TraceGuard<'l>(&'l mut ReadLog);

impl Drop for TraceGuard<'_> {
    fn drop(&mut self) {
        IS_ON.set(false);
        LOG.with_borrow_mut(|log| std::mem::swap(log, self.0));
    }
}

impl ReadLog {
    /// Runs `work`, and notes what it reads. The first document that it passes to [`note_document`] belongs to `stream`.
    pub fn trace<T>(&mut self, stream: Option<Arc<str>>, work: impl FnOnce() -> T) -> T {
        debug_assert!(!IS_ON.get(), "traces are not nested");
        self.expected = stream;
        LOG.with_borrow_mut(|log| std::mem::swap(log, self));
        IS_ON.set(true);
        let _guard = TraceGuard(self);
        work()
    }

    fn find(&self, value: &Value) -> Option<(usize, u16)> {
        let Value::Map(entries) = value else { return None };
        self.maps.get(&to_address(entries)).copied()
    }

    /// Returns the index of a member, which is added if it is new.
    fn find_member(
        &mut self,
        (document, parent): (usize, u16),
        name: &str,
        is_computed: bool,
    ) -> Option<u16> {
        let DocumentReads { members, places, .. } = &mut self.documents[document];
        let path_hash = hash_path(members[usize::from(parent)].path_hash, name);
        if let Some(at) = places.get(&path_hash) {
            return Some(*at);
        }
        let at = u16::try_from(members.len()).ok().filter(|_| members.len() < MEMBERS_MAX)?;
        places.insert(path_hash, at);
        members.push(MemberRead {
            parent: parent.into(),
            name: name.into(),
            reader: self.reader.clone(),
            path_hash,
            is_computed,
            ..MemberRead::default()
        });
        Some(at)
    }

    /// Recognizes the maps of a member's value from now on.
    fn add_maps(&mut self, (document, member): (usize, u16), value: &Value) {
        match value {
            Value::Map(entries) => {
                let is_new = self.maps.insert(to_address(entries), (document, member)).is_none();
                let (count, first) = &mut self.documents[document].members[usize::from(member)].maps;
                *count += u32::from(is_new);
                first.get_or_insert_with(|| entries.clone());
            }
            Value::List(items) if matches!(items.first(), Some(Value::Map(_) | Value::List(_))) => {
                let Some(at) = self.find_member((document, member), ITEMS, false) else { return };
                items.iter().for_each(|item| self.add_maps((document, at), item));
            }
            _ => {}
        }
    }

    fn note_read(&mut self, of: &Value, name: &str, found: Option<&Value>, is_computed: bool) {
        let (Value::Map(entries), Some(place)) = (of, self.find(of)) else { return };
        // A member that the mapping has put there says nothing about the system.
        if self.originals.get(&to_address(entries)).is_some_and(|original| original.get(name) != found) {
            return;
        }
        let Some(at) = self.find_member(place, name, is_computed) else { return };
        self.last = place.0;
        let DocumentReads { members, fingerprint, is_fresh, .. } = &mut self.documents[place.0];
        let (member, address) = (&mut members[usize::from(at)], to_address(entries));
        if member.last.0 == address {
            return;
        }
        (member.last, *is_fresh) = ((address, None), true);
        let Some(value) = found else {
            member.lacking.get_or_insert_with(|| entries.clone());
            return;
        };
        member.present += 1;
        member.kinds = member.kinds.and(ValueKinds::of(value));
        match value {
            Value::Text(text) => {
                *fingerprint = mix(*fingerprint, hash_text(text));
                member.last.1 = Some(text.clone());
            }
            Value::Int(int) => *fingerprint = mix(*fingerprint, int.cast_unsigned()),
            Value::Decimal(decimal) => member.has_decimals |= decimal.scale() > 0,
            Value::Map(_) | Value::List(_) => self.add_maps((place.0, at), value),
            _ => {}
        }
    }

    fn note_comparison<'t>(&mut self, text: &str, literals: impl Iterator<Item = &'t str> + Clone) {
        let Some(DocumentReads { members, is_fresh, .. }) = self.documents.get_mut(self.last) else { return };
        let Some(member) = members.iter_mut().rev().find(|one| one.last.1.as_deref() == Some(text)) else {
            return;
        };
        let at = member.values.iter().position(|known| known.text == text).unwrap_or(member.values.len());
        if at == member.values.len() && at < VALUES_MAX {
            member.values.push(ComparedValue { text: text.into(), is_named: false, near: None });
            *is_fresh = true;
        }
        let Some(value) = member.values.get_mut(at).filter(|value| !value.is_named) else { return };
        value.is_named = literals.clone().any(|literal| literal == text);
        if !value.is_named && value.near.is_none() {
            let is_near = |literal: &&str| list_letters(literal).eq(list_letters(text));
            value.near = { literals }.find(is_near).map(SmolStr::from);
        }
    }
}

/// Splits a text into names.
pub fn list_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

/// Returns the letters and digits of a name in lower case, so that `taxId` equals `tax_id`.
pub fn list_letters(name: &str) -> impl Iterator<Item = u8> {
    name.bytes()
        .filter(|byte| !byte.is_ascii_punctuation() && *byte != b' ')
        .map(|byte| byte.to_ascii_lowercase())
}

/// Returns true while a log is kept.
#[inline]
pub(crate) fn is_on() -> bool {
    IS_ON.get()
}

/// Begins to note the reads of a document, if a log expects one.
pub fn note_document(document: &Value) {
    if !is_on() {
        return;
    }
    LOG.with_borrow_mut(|log| {
        let Some(stream) = log.expected.take() else { return };
        let mut members = Vec::with_capacity(MEMBERS_USUAL);
        members.push(MemberRead::default());
        let places = HashedMap::with_capacity_and_hasher(MEMBERS_USUAL, BuildHasherDefault::default());
        let body = document.clone();
        log.documents.push(DocumentReads {
            stream,
            body,
            members,
            fingerprint: 0,
            is_fresh: false,
            is_error: false,
            places,
        });
        log.kept.push(document.clone());
        log.add_maps((log.documents.len() - 1, 0), document);
    });
}

/// Names the expression that reads from now on.
#[inline]
pub fn note_reader(expr: &Expr) {
    if is_on() {
        LOG.with_borrow_mut(|log| log.reader = Some(expr.clone()));
    }
}

/// Returns a member of a value, and notes the read.
#[inline]
pub(crate) fn get_member<'v>(of: &'v Value, name: &str, is_computed: bool) -> Option<&'v Value> {
    let found = of.get(name);
    if is_on() {
        LOG.with_borrow_mut(|log| log.note_read(of, name, found, is_computed));
    }
    found
}

/// Notes a read of a path in a value, as far as it leads through a document. `begin` runs before each member of that.
pub fn note_path(value: &Value, path: &[String], begin: impl Fn()) {
    if is_on() {
        path.iter().try_fold(value, |of, name| {
            if LOG.with_borrow(|log| log.find(of).is_none()) {
                return of.get(name);
            }
            begin();
            get_member(of, name, false)
        });
    }
}

/// Notes that a text was compared with texts that an expression writes out.
pub(crate) fn note_comparison<'t>(text: &str, literals: impl Iterator<Item = &'t str> + Clone) {
    if !text.is_empty() && literals.clone().any(|literal| !literal.is_empty()) {
        LOG.with_borrow_mut(|log| log.note_comparison(text, literals));
    }
}

/// Lets a copy of a map with further members stand for the original.
pub(crate) fn note_copy(original: &Value, copy: &Value) {
    LOG.with_borrow_mut(|log| {
        if let (Some(place), Value::Map(entries), None) = (log.find(original), copy, log.find(copy)) {
            log.maps.insert(to_address(entries), place);
            log.kept.push(copy.clone());
            let earlier =
                if let Value::Map(own) = original { log.originals.get(&to_address(own)) } else { None };
            let original = earlier.unwrap_or(original).clone();
            log.originals.insert(to_address(entries), original);
        }
    });
}

/// Notes the members that a type declares as read, where a value has parts of a document that are passed on whole.
pub fn note_declared(value: &Value, kind: &DataType) {
    if is_on() {
        note_members(value, kind);
    }
}

fn note_members(value: &Value, kind: &DataType) {
    match (kind, value) {
        (DataType::List(kind), Value::List(items)) => items.iter().for_each(|item| note_members(item, kind)),
        (DataType::Shape(members), Value::Map(entries)) => {
            LOG.with_borrow_mut(|log| {
                if log.find(value).is_some() {
                    for name in members.keys() {
                        log.note_read(value, name, value.get(name), false);
                    }
                }
            });
            for (name, inner) in entries.iter() {
                if let Value::Map(_) | Value::List(_) = inner
                    && let Some(member) = members.get(name)
                {
                    note_members(inner, &member.kind);
                }
            }
        }
        _ => {}
    }
}
