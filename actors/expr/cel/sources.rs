//! The texts of an expression and of all that it calls.

use std::collections::BTreeSet;

use syncline_model::definitions::FunctionBody;

use super::Expr;
use crate::trace::list_words;

fn add_texts(body: &FunctionBody, texts: &mut Vec<String>) {
    match body {
        FunctionBody::Expression(text) => texts.push(text.clone()),
        FunctionBody::Constant(value) => texts.push(value.to_json()),
        FunctionBody::List(items) => items.iter().for_each(|item| add_texts(&item.value, texts)),
        FunctionBody::Map(entries) => entries.iter().for_each(|(.., part)| add_texts(&part.value, texts)),
        FunctionBody::Unreadable => {}
    }
}

impl Expr {
    /// Returns its text, and those of the functions and named expressions that it reaches, the nearest first.
    fn list_sources(&self) -> Vec<String> {
        let mut texts = vec![self.source().to_owned()];
        let Some((_, tables)) = self.0.context.as_deref() else { return texts };
        let (definitions, mut seen, mut at) = (tables.definitions(), BTreeSet::new(), 0);
        while let Some(text) = texts.get(at).cloned() {
            for word in list_words(&text).filter(|word| seen.insert((*word).to_owned())) {
                if let Some(function) = definitions.functions.get(word) {
                    let steps = function.steps.iter().map(|(_, step)| step);
                    steps.chain([&function.body]).for_each(|body| add_texts(&body.value, &mut texts));
                } else if let Some(named) = definitions.expressions.get(word) {
                    texts.push(named.source.value.clone());
                }
            }
            at += 1;
        }
        texts
    }

    /// Returns those texts that name a member, or else the expression's own.
    #[doc(hidden)]
    pub fn list_sources_naming(&self, name: &str) -> Vec<String> {
        let mut texts = self.list_sources();
        let stem = name.rsplit_once('_').map_or(name, |(stem, _)| stem);
        let is_in = |text: &String, name: &str| list_words(text).any(|word| word == name);
        match [name, stem].into_iter().find(|name| texts.iter().any(|text| is_in(text, name))) {
            Some(name) => texts.retain(|text| is_in(text, name)),
            None => texts.truncate(1),
        }
        texts
    }
}
