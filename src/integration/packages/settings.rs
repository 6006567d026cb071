//! Asks each package whether its settings fit one another and the chosen systems.

use syncline_expr::{Expr, Names, Scope};
use syncline_model::definitions::strip_package;
use syncline_model::document::table::Tables;
use syncline_model::document::{Place, Problem};

use crate::files::{COMPANY, name_in};

/// The function of a package that says why its settings cannot work, and is empty if they can.
const CHECK: &str = "check_settings";

/// Returns an error for each instance of a package whose settings cannot work.
pub(crate) fn check_settings(tables: &Tables, prefix: &str) -> Vec<Problem> {
    let ask = |name: &String| {
        let call = Expr::compile_with(&format!("{name}()"), &Names::default(), tables);
        let answer = call.and_then(|call| call.eval(&Scope::new()));
        let reason = answer.map_or_else(|error| error.to_string(), |reason| reason.to_plain_text());
        let problem = Problem::error(Place::start_of(&name_in(prefix, COMPANY)), "settings", &reason);
        (!reason.is_empty()).then(|| problem.fix("change that setting, or choose another system"))
    };
    let functions = tables.definitions().functions.keys();
    functions.filter(|name| *name != CHECK && strip_package(name) == CHECK).filter_map(ask).collect()
}
