//! The stored form of a stream's shape: a list of members, each after the one that it is in. Later releases must read it.
//!
//! Nodes learn apart, and merge what they find in the store. Counts take the larger value and sets their union, so the order of merges
//! does not matter.

use std::sync::Arc;

use syncline_expr::trace::ValueKinds;
use syncline_model::time::Timestamp;
use syncline_model::value::{SmolStr, Value};

use crate::member::{Deviation, HoldReach, MemberCounts, MemberShape, ShapeFinding, Suspicion};
use crate::names::NameFilter;
use crate::system::SystemShapes;

fn read_int<T: TryFrom<i64> + Default>(value: Option<&Value>) -> T {
    value.and_then(Value::as_int).and_then(|int| int.try_into().ok()).unwrap_or_default()
}

fn read_list<'v>(of: &'v Value, name: &str) -> &'v [Value] {
    of.get(name).and_then(Value::as_list).unwrap_or_default()
}

fn read_text(of: &Value, name: &str) -> Option<SmolStr> {
    of.get(name).and_then(Value::as_text).map(SmolStr::from)
}

fn write_ints(ints: impl IntoIterator<Item = impl Into<i64>>) -> Value {
    Value::list(ints.into_iter().map(|int| Value::Int(int.into())))
}

impl Suspicion {
    fn to_value(&self) -> Value {
        let text = |text: &Option<SmolStr>| text.clone().map_or(Value::Null, Value::Text);
        let (kind, number, detail) = match &self.deviation {
            Deviation::Missing { successor } => ("missing", 0, text(successor)),
            Deviation::Retired { successor } => ("retired", 0, Value::Text(successor.clone())),
            Deviation::Retyped { kinds } => ("retyped", kinds.0.into(), Value::Null),
            Deviation::NewValue { hash, shown } => ("new_value", (*hash).into(), text(shown)),
        };
        Value::map([
            ("kind", Value::from(kind)),
            ("number", Value::Int(number)),
            ("text", detail),
            ("field", text(&self.field)),
            ("holds_all", Value::Bool(self.reach == HoldReach::All)),
            ("since", Value::Int(self.since.0)),
            ("is_firm", Value::Bool(self.is_firm)),
            ("readers", Value::list(self.readers.iter().map(|text| Value::from(text.as_str())))),
        ])
    }

    fn from_value(value: &Value) -> Option<Self> {
        let (number, text) = (value.get("number"), read_text(value, "text"));
        let deviation = match value.get("kind")?.as_text()? {
            "missing" => Deviation::Missing { successor: text },
            "retired" => Deviation::Retired { successor: text? },
            "retyped" => Deviation::Retyped { kinds: ValueKinds(read_int(number)) },
            "new_value" => Deviation::NewValue { hash: read_int(number), shown: text },
            _ => return None,
        };
        let reach = if value.get("holds_all")?.as_bool()? { HoldReach::All } else { HoldReach::Losses };
        let finding = ShapeFinding { deviation, reach, is_firm: value.get("is_firm")?.as_bool()? };
        Some(Self {
            field: read_text(value, "field"),
            readers: read_list(value, "readers").iter().map(Value::to_plain_text).collect(),
            ..Self::new(finding, Timestamp(read_int(value.get("since"))))
        })
    }
}

impl MemberCounts {
    fn to_array(self) -> [u32; 6] {
        [self.present, self.absent, self.values, self.typed, self.named, self.longest_run]
    }

    fn merge(&mut self, stored: &[Value]) {
        let own = self.to_array();
        let [present, absent, values, typed, named, longest_run] =
            std::array::from_fn(|at| own[at].max(read_int(stored.get(at))));
        *self = Self { present, absent, values, typed, named, longest_run };
    }
}

impl MemberShape {
    fn to_value(&self, now: Timestamp) -> Value {
        let parts = [
            Some(("in", Value::Int(self.parent.try_into().unwrap_or_default()))),
            Some(("member", Value::Text(self.name.clone()))),
            Some(("counts", write_ints(self.counts.to_array()))),
            Some(("kinds", Value::Int(self.kinds.0.into()))),
            (!self.values.is_empty()).then(|| ("values", write_ints(self.values.iter().copied()))),
            self.names.as_ref().map(|names| ("names", write_ints(names.0.map(u64::cast_signed)))),
            self.is_waived.then_some(("is_waived", Value::Bool(true))),
            (self.settled_at.0 > 0).then_some(("settled_at", Value::Int(self.settled_at.0))),
            self.suspicion.as_ref().filter(|one| one.is_due(now)).map(|one| ("suspicion", one.to_value())),
        ];
        Value::map(parts.into_iter().flatten())
    }

    /// Returns true if a suspicion has ended.
    fn merge(&mut self, stored: &Value) -> bool {
        if let Ok(words) = <&[Value; 32]>::try_from(read_list(stored, "names")) {
            let names = NameFilter(words.each_ref().map(|word| read_int::<i64>(Some(word)).cast_unsigned()));
            self.names.get_or_insert_default().merge(&names);
        }
        let settled_at = Timestamp(read_int(stored.get("settled_at")));
        if settled_at < self.settled_at {
            return false;
        }
        let mut has_ended = false;
        if settled_at > self.settled_at {
            has_ended = self.suspicion.take().is_some();
            (self.counts, self.kinds, self.settled_at) =
                (MemberCounts::default(), ValueKinds::default(), settled_at);
            (self.is_waived, self.run) = (stored.get("is_waived").is_some(), (0, 0));
        }
        self.counts.merge(read_list(stored, "counts"));
        self.kinds = self.kinds.and(ValueKinds(read_int(stored.get("kinds"))));
        for hash in read_list(stored, "values") {
            self.add_value(read_int(Some(hash)));
        }
        if let Some(theirs) =
            stored.get("suspicion").and_then(Suspicion::from_value).filter(|_| !self.is_free)
        {
            let is_firm = theirs.is_firm;
            self.suspicion.get_or_insert_with(|| Box::new(theirs)).is_firm |= is_firm;
        }
        has_ended
    }
}

impl SystemShapes {
    /// Returns the streams whose stored shapes lack something.
    pub fn list_dirty(&self) -> Vec<Arc<str>> {
        let state = self.state.lock();
        state.streams.iter().filter(|(_, stream)| stream.is_dirty).map(|(name, _)| name.clone()).collect()
    }

    /// Notes that the shape of a stream is to be stored.
    pub fn mark_dirty(&self, stream: &str) {
        self.state.lock().streams.get_mut(stream).into_iter().for_each(|stream| stream.is_dirty = true);
    }

    /// Returns the shape of a stream to be stored. If that fails, call [`Self::mark_dirty`].
    pub fn take_stored(&self, stream: &str, now: Timestamp) -> Value {
        let mut state = self.state.lock();
        let Some(stream) = state.streams.get_mut(stream) else { return Value::list([]) };
        stream.is_dirty = false;
        Value::list(stream.members.iter().map(|member| member.to_value(now)))
    }

    /// Adds a stored shape to what this node knows.
    pub fn merge_stored(&self, stream: &Arc<str>, stored: &Value) {
        let mut state = self.state.lock();
        let Some(stream) = state.find_stream(stream) else { return };
        let (mut places, mut has_ended) = (Vec::new(), false);
        for member in stored.as_list().unwrap_or_default() {
            let parent = places.get(read_int::<usize>(member.get("in"))).copied();
            let at = match (parent, read_text(member, "member")) {
                (Some(Some(parent)), Some(name)) => stream.find_or_add(parent, &name, &self.free),
                _ => places.is_empty().then_some(0),
            };
            has_ended |= at.is_some_and(|at| stream.members[at].merge(member));
            places.push(at);
        }
        state.has_released |= has_ended;
    }
}
