//! Checks `close:`, whose sums every viewer sees.

use syncline_expr::Expr;

use super::ProcessChecker;

impl ProcessChecker<'_> {
    pub(super) fn check_close(&mut self) {
        let process = self.process;
        let Some(close) = &process.close else { return };
        for unsettled in &close.unsettled {
            self.require_state(&unsettled.state.place, "close.unsettled", &unsettled.state.value);
        }
        for path in close.exprs().flat_map(Expr::references).filter(|path| *path[0] == *process.name) {
            let Some(field) = path.get(1) else {
                let message = "the record as a whole cannot be shown in the close".to_owned();
                self.error(&close.place, "close", message, format!("name a field: `{}.total`", process.name));
                continue;
            };
            self.require_field(&close.place, "close", field);
            if let Some(name) = path[1..].iter().find(|name| process.mask.covers(name)) {
                let message = format!("`{name}` is masked, but the close would show it in full");
                self.error(&close.place, "close", message, "name another field, or delete `close`");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::problems;

    const PROCESS: &str = r##"
process: bill
version: 1
owner: {team: sales, escalate: "#sales"}
initial: new
close: {interface: "'erp'", currency: "'EUR'", total: bill.total, parts: {open: bill.total}, unsettled: {new: {with: erp, why: new}}}
fields: {total: number, salary: {type: number, mask: true}}
messages:
  bill.seen: {is: event, starts: true}
effects: {}
states:
  new:
    on:
      bill.seen: {set: {total: "data.total", salary: "data.salary"}, to: done}
  done: {end: completed}
"##;

    #[test]
    fn the_close_reads_only_states_and_fields_that_exist_and_may_be_seen() {
        assert_eq!(problems(PROCESS), "");
        for (from, to, expected) in [
            ("bill.total", "bill.totl", "totl"),
            ("bill.total", "bill.salary", "`salary` is masked"),
            ("bill.total", "data.total", "data"),
            ("{new:", "{nwe:", "nwe"),
        ] {
            let found = problems(&PROCESS.replacen(from, to, 1));
            assert!(found.contains(expected), "{to}: {found}");
        }
    }
}
