//! Converts declared types to inferred ones.

use syncline_model::definitions::{DataType, WrittenType};
use syncline_model::document::table::CellType;
use syncline_model::document::{Place, YamlNode};

use super::NameChecker;
use super::sites::NameUse;
use super::types::{Form, Inferred, Origin};

impl NameChecker<'_> {
    pub(super) fn add_objects(&mut self) {
        let tables = self.tables;
        for (name, object) in &tables.definitions().received.objects {
            let map = self.convert(object, Some(name), Inferred::UNKNOWN);
            self.types.objects.insert(name.into(), map);
        }
    }

    /// Returns the type that a field, a parameter or a role declares; unknown if it declares none.
    pub fn declare(&mut self, node: Option<&YamlNode>) -> Inferred {
        node.map_or(Inferred::UNKNOWN, |node| {
            self.convert(&WrittenType::from_type(node), None, Inferred::UNKNOWN)
        })
    }

    /// Returns the type that the `receives` of `holder` declares for a call with this input, if it has that key.
    pub fn declare_received(&mut self, holder: &YamlNode, input: Inferred) -> Option<Inferred> {
        let key = syncline_model::definitions::RECEIVES;
        Some(self.convert(&WrittenType::from_object(holder.get(key)?), Some(key), input))
    }

    /// Converts a type. `path` leads to it, if it describes another system's data.
    fn convert(&mut self, kind: &WrittenType, path: Option<&str>, input: Inferred) -> Inferred {
        match kind {
            WrittenType::Plain(DataType::Any | DataType::Map) => Inferred::UNKNOWN,
            WrittenType::Plain(DataType::List(_)) => self.types.build_list(Inferred::UNKNOWN),
            WrittenType::Plain(DataType::Money | DataType::Price) => self.types.build_money(),
            WrittenType::Plain(_) => Inferred::SCALAR,
            WrittenType::Words(words) => {
                for word in words {
                    self.sites.vocabulary.add_declared(word);
                }
                self.types.build_words(words.iter().map(|word| &**word))
            }
            WrittenType::List(item) => {
                let item = self.convert(item, path, input);
                self.types.build_list(item)
            }
            WrittenType::Members(members) => {
                let members = members.iter().map(|(name, member)| {
                    self.sites.vocabulary.add_declared(name);
                    let path = path.map(|path| format!("{path}.{name}"));
                    (name.clone(), self.convert(member, path.as_deref(), input))
                });
                let form = Form::Map(
                    members.collect(),
                    path.map_or(Origin::Type, |path| Origin::Received(path.into())),
                );
                self.types.add(form)
            }
            WrittenType::Named(name) => self.resolve(name),
            WrittenType::Chosen { object, by } => {
                let (object, key) = (self.resolve(object), self.types.find_member(input, by));
                let chosen = self.types.list_words(key).map(|_| self.types.find_indexed(object, key));
                chosen.filter(|chosen| *chosen != Inferred::NOTHING).unwrap_or(Inferred::UNKNOWN)
            }
        }
    }

    fn resolve(&mut self, name: &str) -> Inferred {
        let tables = self.tables;
        if tables.definitions().received.objects.contains_key(name) {
            return self.types.add(Form::Object(name.into()));
        }
        // Only `time` and `duration` are not there.
        let Some((name, node)) = tables.definitions().written_types.get_key_value(name) else {
            return Inferred::SCALAR;
        };
        let key = (name.as_str(), &node.place);
        if let Some(known) = self.named.get(&key) {
            return *known;
        }
        self.named.insert(key, Inferred::UNKNOWN);
        let kind = self.declare(Some(node));
        self.named.insert(key, kind);
        kind
    }

    /// Returns the type of a table's row.
    pub(super) fn declare_row(&mut self, name: &str) -> Inferred {
        let tables = self.tables;
        let Some(table) = tables.get(name).filter(|table| !table.columns().is_empty()) else {
            return Inferred::UNKNOWN;
        };
        let mut cells: Vec<_> =
            table.columns().iter().map(|column| (column.clone(), Inferred::SCALAR)).collect();
        for column in tables.definitions().tables.get(name).iter().flat_map(|columns| &columns.value) {
            let cell = match &column.kind {
                CellType::Choice(words) => self.types.build_words(words.iter().map(String::as_str)),
                _ => Inferred::SCALAR,
            };
            cells.push((column.name.as_str().into(), cell));
        }
        self.types.build_map(cells)
    }

    /// Like [`refine`](super::InferredTypes::refine), and checks the words that the mapping at a place and path gives.
    pub fn conform(
        &mut self,
        declared: Inferred,
        given: Inferred,
        (place, path): (&Place, &str),
    ) -> Inferred {
        let mut strays = Vec::new();
        self.collect_strays(declared, given, &mut strays);
        if !strays.is_empty() {
            let expression = self.sites.add_expression(place, path);
            for (words, word) in strays {
                self.sites.note((expression, 0, NameUse::Given, word.into()), words, &self.types, || None);
            }
        }
        self.types.refine(declared, given)
    }

    /// Collects each written word that a list of words in `declared` lacks, with that list.
    fn collect_strays(&self, declared: Inferred, given: Inferred, strays: &mut Vec<(Inferred, String)>) {
        let wanted = self.types.get(declared);
        for one in self.types.list_alternatives(given).into_iter().filter(|one| *one != declared) {
            match (&*wanted, &*self.types.get(one)) {
                (Form::Words(words), Form::Word(word)) if !words.contains(word) => {
                    strays.push((declared, word.to_string()));
                }
                (Form::List(wanted), Form::List(item)) => self.collect_strays(*wanted, *item, strays),
                (Form::Map(wanted, Origin::Type), Form::Map(members, Origin::Written)) => {
                    for (name, member) in members {
                        wanted
                            .get(name)
                            .into_iter()
                            .for_each(|wanted| self.collect_strays(*wanted, *member, strays));
                    }
                }
                _ => {}
            }
        }
    }
}
