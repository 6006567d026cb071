//! Lets a young or rare stream learn from the members of the same name in the system's other streams.

use syncline_expr::trace::{DocumentReads, ITEMS, MemberRead};
use syncline_model::value::SmolStr;

use crate::member::{FAMILIAR, MemberShape};
use crate::names::is_token;
use crate::stream::StreamShape;
use crate::system::{SystemShapes, SystemState};

/// A member in some stream.
struct Namesake<'s> {
    stream_name: &'s str,
    stream: &'s StreamShape,
    at: usize,
    member: &'s MemberShape,
    parent: &'s MemberShape,
}

fn find_operation(stream: &str) -> &str {
    stream.split(' ').next().unwrap_or_default()
}

impl SystemState {
    fn list_namesakes<'s>(&'s self, name: &'s str) -> impl Iterator<Item = Namesake<'s>> {
        self.streams.iter().flat_map(move |(stream_name, stream)| {
            let members = stream.members.iter().enumerate().filter(move |(_, member)| member.name == name);
            members.map(move |(at, member)| Namesake {
                stream_name,
                stream,
                at,
                member,
                parent: &stream.members[member.parent],
            })
        })
    }

    /// Gives the members of a sync's reading what its listing or its writes have learnt of them. A reading is rare, and must not be the last to know.
    pub(crate) fn borrow_shapes(&mut self, document: &DocumentReads, shapes: &SystemShapes) -> Option<()> {
        let others = shapes.passed.get()?.record_operations.get(find_operation(&document.stream))?;
        let places = self.find_stream(&document.stream)?.locate(document, shapes.names());
        for at in places.into_iter().flatten().skip(1) {
            let members = &self.streams[&document.stream].members;
            let (own, around) = (&members[at], &members[members[at].parent].name);
            if own.counts.present >= FAMILIAR || !own.is_unbroken() || own.settled_at.0 > 0 {
                continue;
            }
            let listed = self.list_namesakes(&own.name).filter(|one| {
                others.contains(find_operation(one.stream_name))
                    && (one.parent.name == *around || one.parent.name == ITEMS || *around == ITEMS)
                    && one.member.counts.values > own.counts.values
            });
            let Some(best) = listed.max_by_key(|one| one.member.counts.values) else { continue };
            let (known, names, parent) = (best.member.clone(), best.parent.names.clone(), own.parent);
            let members = &mut self.streams.get_mut(&document.stream)?.members;
            let own = &mut members[at];
            (own.counts, own.kinds, own.values) = (known.counts, known.kinds.and(own.kinds), known.values);
            (own.run.0, own.novel) = (known.run.0, known.novel);
            if let Some(names) = names {
                members[parent].names.get_or_insert_default().merge(&names);
            }
        }
        Some(())
    }

    /// Returns the label of a member that is gone from another stream, if a document lacks it too.
    pub(crate) fn find_shared_change(
        &mut self,
        document: &DocumentReads,
        shapes: &SystemShapes,
    ) -> Option<String> {
        if !self.has_held {
            return None;
        }
        let places = self.find_stream(&document.stream)?.locate(document, shapes.names());
        let members = &self.streams[&document.stream].members;
        let absent = document.members.iter().zip(places).filter(|(read, _)| read.is_absent());
        let newly_absent = absent.filter_map(|(_, at)| Some(&members[at?])).filter(|member| {
            member.counts.absent == 0 && !member.is_free && !member.is_waived && member.suspicion.is_none()
        });
        let gone = newly_absent.flat_map(|member| self.list_namesakes(&member.name)).find(|one| {
            let suspicion = one.member.suspicion.as_deref();
            suspicion.is_some_and(|one| one.is_firm && one.tried_at.is_some() && one.holds_all_absences())
        })?;
        gone.stream.write_label(gone.at)
    }

    /// Returns the likely new path of an absent member.
    pub(crate) fn guess_successor(&self, own: &MemberShape, read: &MemberRead) -> Option<SmolStr> {
        let had_it = self
            .list_namesakes(&own.name)
            .filter(|one| one.member.counts.values > 0 && one.parent.names.is_some());
        let names =
            had_it.max_by_key(|one| one.member.counts.values).and_then(|one| one.parent.names.as_deref());
        let map = read.lacking.as_ref()?;
        let others = || map.iter().filter(|(name, _)| is_token(name));
        let new: Vec<_> = others().filter(|(name, _)| names.is_some_and(|names| !names.has(name))).collect();
        others()
            .find_map(|other| own.find_likely(other))
            .or_else(|| <[_; 1]>::try_from(new).ok().map(|[(name, _)]| name.clone()))
    }

    /// Returns true if any stream has had a member of this name.
    pub(crate) fn has_seen(&self, name: &str) -> bool {
        self.list_namesakes(name).any(|one| one.member.counts.values > 0)
    }
}
