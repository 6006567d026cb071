//! Tells the trace with which of its own texts an expression compares a document's, also where it passes them to a function.

use syncline_model::value::Value;

use super::Evaluator;
use crate::cel::node::ExprNode;
use crate::cel::val::Val;
use crate::trace;

impl<'a> Evaluator<'a> {
    /// Remembers a literal that becomes the value of a variable.
    #[inline]
    pub(super) fn note_binding(&mut self, value: &'a ExprNode) {
        if let ExprNode::Data(literal) = value
            && trace::is_on()
            && !self.is_literal(literal)
        {
            self.literals.push(literal);
        }
    }

    /// Notes the comparison of a text with `other`, if that is a text or a list of texts that the expression writes out.
    #[inline(never)]
    pub(super) fn note_comparison(&self, value: &Val<'_>, other: &'a ExprNode) {
        let Some(text) = value.as_text() else { return };
        match (other, self.find_literal(other)) {
            (ExprNode::List(items), _) => {
                trace::note_comparison(
                    text,
                    items.iter().filter_map(|(item, _)| self.find_literal(item)?.as_text()),
                );
            }
            (_, Some(Value::List(items))) => {
                trace::note_comparison(text, items.iter().filter_map(Value::as_text));
            }
            (_, literal) => trace::note_comparison(text, literal.and_then(Value::as_text).into_iter()),
        }
    }

    fn find_literal(&self, node: &'a ExprNode) -> Option<&'a Value> {
        match node {
            ExprNode::Data(literal) => Some(literal),
            ExprNode::Local(slot) => match self.locals[*slot] {
                Val::Lent(value) if self.is_literal(value) => Some(value),
                _ => None,
            },
            _ => None,
        }
    }

    fn is_literal(&self, value: &Value) -> bool {
        self.literals.iter().any(|literal| std::ptr::eq(*literal, value))
    }
}
