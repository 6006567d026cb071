//! Compares what is known of an expression's value with a declared type, to which the value is converted when it is used.

use syncline_model::definitions::{DataType, Misfit, ValueOutline};

use super::Expr;
use super::known::KnownType;

impl Expr {
    /// Returns the parts of its value that can never be converted to `wanted`.
    #[doc(hidden)]
    pub fn list_misfits(&self, wanted: &DataType) -> Vec<Misfit> {
        compare(wanted, &self.0.known)
    }
}

fn compare(wanted: &DataType, given: &KnownType) -> Vec<Misfit> {
    match (wanted, given, given.to_shape()) {
        (_, KnownType::Either(all), _) => all.iter().flat_map(|one| compare(wanted, one)).collect(),
        (DataType::List(wanted), KnownType::List(item), _) => {
            compare(wanted, item).into_iter().map(|misfit| misfit.below("[]")).collect()
        }
        (DataType::Shape(members), _, Some(shape)) => {
            let name_only = |name: &str| (name.to_owned(), false, ValueOutline::Of(DataType::Any));
            let unseen = members.keys().filter(|_| shape.is_open);
            let names = shape.members.keys().chain(unseen).map(|name| name_only(name));
            let mut all = wanted.find_misfits(&ValueOutline::Map(names.collect()));
            for (name, part) in &shape.members {
                let within = members.get(name).map(|member| compare(&member.kind, &part.kind));
                all.extend(within.into_iter().flatten().map(|misfit| misfit.below(name)));
            }
            all
        }
        _ => wanted.find_misfits(&ValueOutline::Of(given.to_plain().into())),
    }
}
