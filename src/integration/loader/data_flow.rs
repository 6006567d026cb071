//! Compares the data that is passed with the data that is read, for messages, calls and their results. Reports required values that
//! are missing, and values that nobody reads, which are often misspelt.

use std::collections::BTreeMap;

use syncline_actors::process::record::SEEN;
use syncline_actors::process::{Process, check};
use syncline_connector::contract::OperationDef;
use syncline_expr::mapping::Mapping;
use syncline_model::definitions::DataType;
use syncline_model::document::{Place, Problem, suggest};

use super::Loader;

/// The position in a file, and the path, at which data is passed.
pub(super) type DataLocation<'a> = (&'a Place, &'a str);

/// The reader of the data, as error messages name it.
struct DataReader {
    /// E.g. ``process `order` ``.
    who: String,
    /// E.g. `` of `order.confirmed` ``.
    of: String,
    /// Name of the data in the reader's expressions: `data` or `input`.
    root: &'static str,
}

/// Returns true if a type has a date of this name, at any depth.
fn has_day(kind: &DataType, name: &str) -> bool {
    match kind {
        DataType::List(item) => has_day(item, name),
        DataType::Shape(members) => members
            .iter()
            .any(|(own, member)| own == name && member.kind == DataType::Date || has_day(&member.kind, name)),
        _ => false,
    }
}

impl Loader<'_> {
    /// Checks the data of a message against what its receiver reads.
    pub(super) fn check_message_data(
        &self,
        at: DataLocation<'_>,
        map: &Mapping,
        receiver: &Process,
        message: &str,
    ) {
        if message == SEEN && receiver.is_record_message(message) {
            self.check_seen(at, map, receiver);
        }
        if let Some(kind) = receiver.messages.get(message).and_then(|def| def.data.as_ref()) {
            return self.check_type(at, map, kind, &format!("the data of `{message}`"));
        }
        let (Some(given), Some(read)) = (map.keys(), check::list_data_reads(receiver, message)) else {
            return;
        };
        let who = format!("process `{}`", receiver.name);
        self.compare_given(
            at,
            &given,
            &read,
            &DataReader { who, of: format!(" of `{message}`"), root: "data" },
        );
    }

    /// Checks the input of a call against what its operation reads. `own` are the names that the program adds itself.
    pub(super) fn check_call_input(
        &self,
        at: DataLocation<'_>,
        map: &Mapping,
        (connector, called): (&str, &OperationDef),
        own: &[&str],
    ) {
        if let Some(kind) = called.input.as_ref().filter(|_| own.is_empty()) {
            return self.check_type(at, map, kind, &format!("the input of `{connector}.{}`", called.name));
        }
        let (Some(mut given), Some(read)) = (map.keys(), called.list_inputs()) else { return };
        given.extend(own.iter().map(|name| (*name, false)));
        let who = format!("operation `{connector}.{}`", called.name);
        self.compare_given(at, &given, &read, &DataReader { who, of: String::new(), root: "input" });
    }

    /// Checks that an operation returns everything that is read from its result.
    pub(super) fn check_result_reads<'n>(
        &self,
        (place, path): DataLocation<'_>,
        read: impl IntoIterator<Item = &'n str>,
        (connector, called): (&str, &OperationDef),
    ) {
        let Some(given) = called.list_outputs() else { return };
        for name in read.into_iter().filter(|name| !given.contains(name)) {
            let message = format!("`{connector}.{}` gives no `{name}`", called.name);
            let fix = match suggest(name, given.iter().copied()) {
                Some(near) => format!("did you mean `result.{near}`?"),
                None if given.is_empty() => {
                    "add it to `result` of the operation: it gives nothing".to_owned()
                }
                None => {
                    let known = given.iter().copied().collect::<Vec<_>>().join(", ");
                    format!("add it to `result` of the operation, which gives: {known}")
                }
            };
            self.reader.note(Problem::warning(place.clone(), path, message).fix(fix));
        }
    }

    /// Reports the parts of a mapping that can never fit a declared type.
    fn check_type(&self, (place, path): DataLocation<'_>, map: &Mapping, kind: &DataType, what: &str) {
        for misfit in kind.find_misfits(&map.outline()) {
            let problem =
                Problem::error(place.clone(), path, format!("{what} does not fit its type: {misfit}"));
            self.reader.note(problem.fix("give it what its type describes"));
        }
        self.check_days((place, path), map, kind, what);
    }

    /// Warns of business dates that are the day of processing.
    pub(super) fn check_days(
        &self,
        (place, path): DataLocation<'_>,
        map: &Mapping,
        kind: &DataType,
        what: &str,
    ) {
        // Nobody may edit a version that is only kept for its running entities.
        if place.file.contains(crate::files::EARLIER) {
            return;
        }
        for (name, expr) in map.leaves("") {
            if has_day(kind, name)
                && expr.references().iter().any(|path| path.first().is_some_and(|root| root == "now"))
            {
                let message = format!(
                    "`{name}` in {what} is made from `now`, so a delay moves it to another day or month"
                );
                let fix =
                    "give the day of the fact; if that is a decision or a timer, keep its day in a field";
                self.reader.note(Problem::warning(place.clone(), path, message).fix(fix));
            }
        }
    }

    fn compare_given(
        &self,
        (place, path): DataLocation<'_>,
        given: &BTreeMap<&str, bool>,
        read: &BTreeMap<String, bool>,
        DataReader { who, of, root }: &DataReader,
    ) {
        let unread = || given.keys().copied().filter(|key| !read.contains_key(*key));
        for (name, needed) in read {
            let (message, fix) = match (given.get(name.as_str()), suggest(name, unread())) {
                (Some(true), _) if *needed => (
                    format!("`{name}` may be absent here, and {who} cannot do without it{of}"),
                    format!("write `{name}:`, or `default({root}.{name}, …)` where it is read"),
                ),
                (None, Some(near)) => (
                    format!("{who} reads no `{near}`{of}, and `{name}`, which is not given"),
                    format!("write `{name}` instead of `{near}`"),
                ),
                (None, None) if *needed => (
                    format!("{who} cannot do without `{name}`{of}, and it is not given"),
                    format!("add `{name}: …`, or write `default({root}.{name}, …)` where it is read"),
                ),
                _ => continue,
            };
            self.reader.note(Problem::warning(place.clone(), path, message).fix(fix));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::loader::tests::problems_with;

    #[test]
    fn what_a_receiver_needs_and_does_not_get_is_reported() {
        let crm = "sources/crm.yaml";
        for (file, from, to, expected) in [
            (
                crm,
                "          currency: \"body.data.CurrencyIsoCode\"\n",
                "",
                "process `order` cannot do without `currency` of `order.confirmed`, and it is not given",
            ),
            (
                crm,
                "          currency: ",
                "          curency: ",
                "process `order` reads no `curency` of `order.confirmed`, and `currency`, which is not given\n    fix: write `currency` instead of `curency`",
            ),
            (
                crm,
                "          currency: ",
                "          currency?: ",
                "`currency` may be absent here, and process `order` cannot do without it",
            ),
            (
                "processes/order.yaml",
                "\"data.currency\"",
                "\"data.curency\"",
                "process `order` reads no `currency` of `order.confirmed`, and `curency`, which is not given",
            ),
            (
                "processes/order.yaml",
                "with: {order: \"entity.key\"",
                "with: {ordr: \"entity.key\"",
                "process `invoice` reads no `ordr` of",
            ),
            (
                "processes/order.yaml",
                "      order_number: \"entity.key\"\n      lines",
                "      order_no: \"entity.key\"\n      lines",
                "effects.reserve_stock.with: operation `warehouse.reserve` cannot do without `order_number`, and it is not given",
            ),
            (
                "connectors/warehouse.yaml",
                "input.ship_to",
                "input.shipto",
                "operation `warehouse.reserve` reads no `ship_to`, and `shipto`, which is not given",
            ),
            (
                "processes/order.yaml",
                "sales_order_number: \"result.number\"",
                "sales_order_number: \"result.nmber\"",
                "effects.create_sales_order: `erp.create_sales_order` gives no `nmber`\n    fix: did you mean `result.number`?",
            ),
            (
                "connectors/erp.yaml",
                "      name: customer.name\n",
                "",
                "subscribes.customer.with: operation `erp.upsert_customer` cannot do without `name`, and it is not given",
            ),
            (
                "connectors/erp.yaml",
                "    with: {external_id: entity.key}\n",
                "    with: {key: entity.key}\n",
                "reconcile.order.with: operation `erp.read_sales_order` cannot do without `external_id`, and it is not given",
            ),
            (
                "connectors/erp.yaml",
                "theirs: result.status",
                "theirs: result.state",
                "reconcile.order.fields.status.theirs: `erp.read_sales_order` gives no `state`",
            ),
            (
                "connectors/erp.yaml",
                "cursor: result.next",
                "cursor: result.nxt",
                "reconcile.order.list: `erp.list_sales_orders` gives no `nxt`\n    fix: did you mean `result.next`?",
            ),
            (
                "connectors/crm.yaml",
                "with: {external_id: entity.key, status:",
                "with: {external_ids: entity.key, status:",
                "reconcile.order.repair.with: operation `crm.update_order` reads no `external_ids`, and `external_id`, which is not given",
            ),
            (
                "connectors/erp.yaml",
                "    id: result.id\n",
                "    id: result.idd\n",
                "subscribes.customer.id: `erp.upsert_customer` gives no `idd`",
            ),
        ] {
            let seen = problems_with(file, from, to);
            assert!(seen.contains(expected), "{expected}\n---\n{seen}");
        }
    }

    #[test]
    fn what_a_receiver_can_do_without_need_not_be_given() {
        let without = [
            (
                "sources/crm.yaml",
                "          reason: \"default(body.data.Reason__c, 'cancelled in the CRM')\"\n",
                "          {}\n",
            ),
            ("sources/crm.yaml", "          phone??: \"body.data.Phone\"\n", ""),
        ];
        for (file, from, to) in without {
            assert_eq!(problems_with(file, from, to), "", "{from}");
        }
    }
}
