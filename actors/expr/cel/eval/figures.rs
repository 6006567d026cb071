//! Finds the comparison that makes a condition false, so that a person sees both of its figures.

use syncline_model::money::MoneyAmount;

use super::super::node::{ExprNode, Loop, LoopKind};
use super::super::operators::Arithmetic;
use super::{Evaluator, LoopIterations};

impl<'a> Evaluator<'a> {
    /// Describes the figures of a condition that is false, e.g. `item 2: 210.00 against 215.00`. Only numbers and money are shown.
    pub(in crate::cel) fn describe_figures(&mut self, node: &'a ExprNode) -> Option<String> {
        if self.eval_bool(node, "must") != Ok(false) {
            return None;
        }
        match node {
            ExprNode::Logic(left, right, false) => {
                let is_left_false = self.eval_bool(left, "&&") == Ok(false);
                self.describe_figures(if is_left_false { left } else { right })
            }
            // The alternatives before the last one say when the rule does not apply.
            ExprNode::Logic(_, last, true) => self.describe_figures(last),
            ExprNode::If(parts) => {
                let [condition, yes, no] = &**parts;
                let branch = if self.eval_bool(condition, "?:").ok()? { yes } else { no };
                self.describe_figures(branch)
            }
            ExprNode::Bind(slot, parts) => {
                let value = self.eval(&parts[0]).ok()?;
                self.locals.truncate(*slot);
                self.locals.push(value);
                self.describe_figures(&parts[1])
            }
            ExprNode::Within(body, _) => self.describe_figures(body),
            ExprNode::Loop(it) if it.kind == LoopKind::All => self.describe_item(it),
            ExprNode::Compare(_, sides) | ExprNode::Equal(sides, _) => {
                let [left, right] = find_difference(&sides[0]).unwrap_or(sides);
                let (left, right) = (self.write_figure(left)?, self.write_figure(right)?);
                (left != right).then(|| format!("{left} against {right}"))
            }
            _ => None,
        }
    }

    /// Describes the first item for which the body of `all` is false.
    fn describe_item(&mut self, it: &'a Loop) -> Option<String> {
        let over = self.eval(&it.over).ok()?;
        let elements = over.elements()?;
        let turns = LoopIterations { it, over: &over, elements: &elements };
        for index in 0..elements.len() {
            self.begin_iteration(&turns, index).ok()?;
            if self.eval_bool(&it.body, "all") == Ok(false) {
                let figures = self.describe_figures(&it.body).map(|figures| format!(": {figures}"));
                return Some(format!("item {}{}", index + 1, figures.unwrap_or_default()));
            }
        }
        None
    }

    fn write_figure(&mut self, node: &'a ExprNode) -> Option<String> {
        let value = self.eval(node).ok()?;
        let value = value.data()?;
        let money = MoneyAmount::from_value(value).map(|money| money.to_string());
        money.or_else(|| value.is_number().then(|| value.to_plain_text()))
    }
}

/// Returns `a` and `b` of `abs(a - b)`, with which a rule allows for rounding.
fn find_difference(node: &ExprNode) -> Option<&[ExprNode; 2]> {
    let ExprNode::Call(function, args) = node else { return None };
    match (function.name, &args[..]) {
        ("abs" | "math.abs", [ExprNode::Arithmetic(Arithmetic::Subtract, sides)]) => Some(sides),
        _ => None,
    }
}
