//! The built-in processes: quarantine, polling, reconciliation, notices, approvals, operations, sign-ins, cross-references, bank statements, the
//! integration that was applied to all nodes, and what the node reports about itself.
//!
//! A cross-reference, such as `xref/s4:customer:1000017`, stands for another system's id of a record, and is linked like one more
//! subscriber of that record. It is an entity so that messages which arrive before the id is known can wait in it. They are then forwarded
//! once and in order, like all messages between entities.

use syncline_actors::process::{Catalog, Process, check, parse};
use syncline_model::document::Reader;

/// The kind of the entities that poll sources: `poll/<source>`.
pub const POLL: &str = "poll";

/// The kind of the entities that reconcile systems, a run each.
pub const RECONCILE: &str = "reconcile";

/// The kind of the entities that report missing messages.
pub const BALANCE: &str = "balance";

/// The kind of the entities that report problems of the store that need a person.
pub const UPKEEP: &str = "upkeep";

/// The kind of the entities that keep the findings of watch mode.
pub const WATCH_FINDING: &str = "watch_finding";

/// The kind of the entities that tell teams about open exceptions: `notice/<team>`.
pub const NOTICE: &str = "notice";

/// The kind of the entity that has the integration which an admin has applied to all nodes.
pub const DEPLOYMENT: &str = "deployment";

/// The kind of the entities that keep deployments while they wait for approvals.
pub const DEPLOYMENT_REVIEW: &str = "deployment_review";

/// The files of the built-in processes. No other process may use their names.
const FILES: [(&str, &str); 27] = [
    // Instances stay on the version that they began with. Stores keep the text of each version used, but this one is older than that
    // feature.
    ("builtin/quarantine.v1.yaml", include_str!("processes/quarantine.v1.yaml")),
    ("builtin/quarantine.yaml", include_str!("processes/quarantine.yaml")),
    ("builtin/close_sign_off.yaml", include_str!("processes/close_sign_off.yaml")),
    ("builtin/blob.yaml", include_str!("processes/blob.yaml")),
    ("builtin/syncline_calls.yaml", include_str!("processes/syncline_calls.yaml")),
    ("builtin/balance.yaml", include_str!("processes/balance.yaml")),
    ("builtin/watch_finding.yaml", include_str!("processes/watch_finding.yaml")),
    ("builtin/upkeep.yaml", include_str!("processes/upkeep.yaml")),
    ("builtin/notice.yaml", include_str!("processes/notice.yaml")),
    ("builtin/approval.yaml", include_str!("processes/approval.yaml")),
    ("builtin/operation.yaml", include_str!("processes/operation.yaml")),
    ("builtin/poll.yaml", include_str!("processes/poll.yaml")),
    ("builtin/connection.yaml", include_str!("processes/connection.yaml")),
    ("builtin/xref.yaml", include_str!("processes/xref.yaml")),
    ("builtin/deployment.yaml", include_str!("processes/deployment.yaml")),
    ("builtin/deployment_review.yaml", include_str!("processes/deployment_review.yaml")),
    ("builtin/reconcile.yaml", include_str!("processes/reconcile.yaml")),
    ("builtin/statement_chain.yaml", include_str!("processes/statement_chain.yaml")),
    ("builtin/statement_day.yaml", include_str!("processes/statement_day.yaml")),
    ("builtin/record_sync.yaml", include_str!("processes/record_sync.yaml")),
    ("builtin/record_brake.yaml", include_str!("processes/record_brake.yaml")),
    ("builtin/record_list.yaml", include_str!("processes/record_list.yaml")),
    ("builtin/tie_out_run.yaml", include_str!("processes/tie_out_run.yaml")),
    ("builtin/tie_out_month.yaml", include_str!("processes/tie_out_month.yaml")),
    ("builtin/tie_out_cause.yaml", include_str!("processes/tie_out_cause.yaml")),
    ("builtin/syncline_shape.yaml", include_str!("processes/syncline_shape.yaml")),
    ("builtin/syncline_change.yaml", include_str!("processes/syncline_change.yaml")),
];

/// The version of the cross-reference for integrations with `match` rules. Others keep the one that nodes of earlier releases know.
const MATCHING: (&str, &str) = ("builtin/xref.match.yaml", include_str!("processes/xref.match.yaml"));

fn parse_builtin(file: &str, text: &str) -> Process {
    let reader = Reader::default();
    let node = reader.read(file, text);
    let process = node.and_then(|node| parse::parse(&node, text, &reader));
    let problems = reader.into_problems();
    assert!(problems.is_empty(), "the built-in process {file} does not read: {problems:?}");
    process.expect("a definition without problems compiles")
}

/// Adds the built-in processes that `catalog` does not have yet.
pub fn add_builtin(catalog: &mut Catalog) {
    for (file, text) in FILES.into_iter().chain(catalog.has_matching().then_some(MATCHING)) {
        let process = parse_builtin(file, text);
        debug_assert!(check::check(&process).is_empty(), "{:?}", check::check(&process));
        catalog.add(process);
    }
}

#[cfg(test)]
mod tests {
    use syncline_actors::cases;
    use syncline_model::builtin::approval::APPROVAL;
    use syncline_model::builtin::letter::XREF;

    use super::*;

    const CROSS_REFERENCE: &str = r#"
process: xref
data:
  xref.linked: {entity: customer/C-7}
  xref.passed: {to: "xref/erp:customer:10017", event: customer.changed, data: {name: Acme}, source: erp}
cases:
  - name: what comes before the link waits, and is passed on in its order
    key: "erp:customer:10017"
    steps:
      - {when: xref.passed, then: {state: unlinked, verdict: deferred, calls: []}}
      - when: xref.linked
        then:
          state: linked
          calls: {pass_on: {to: customer/C-7, event: customer.changed, data: {name: Acme}, source: erp}}
      - {run: true}
      - {when: xref.passed, then: {calls: {pass_on: {to: customer/C-7}}}}
      - {when: pass_on.failed, then: {exceptions: [{class: failure}]}}
  - name: an id that nobody knows for a day is held, and what came for it is kept
    key: "erp:customer:10018"
    steps:
      - {when: xref.passed}
      - {when: xref.passed}
      - {wait: 1d, then: {state: unknown, exceptions: [{class: hold, summary: "erp:customer:10018"}]}}
      - {when: retry, then: {state: unlinked, exceptions: []}}
      - {wait: 1d, then: {state: unknown}}
      - {when: xref.linked, then: {state: linked, calls: [pass_on, pass_on], exceptions: []}}
  - name: a link moves, ends, and is retired
    key: "erp:customer:10019"
    steps:
      - {when: xref.linked, then: {state: linked, calls: []}}
      - {when: xref.linked, data: {entity: customer/C-8}}
      - {when: xref.passed, then: {calls: {pass_on: {to: customer/C-8}}}}
      - {when: xref.unlinked, then: {state: unlinked}}
      - {when: xref.passed, then: {verdict: deferred, calls: []}}
      - {when: xref.retire, then: {ended: completed}}
"#;

    const SIGN_IN: &str = r#"
process: connection
data:
  connection.opened:
    {connector: books, title: Books, owner: finance, by: anna, sealed_tokens: s1, ends_at: "2026-01-23T16:00:00Z",
     warn_at: "2026-01-16T16:00:00Z", keep_at: "2025-12-24T16:00:00Z", warn_within: 604800000, renew_at: ~}
  connection.renewed:
    {of: 1, sealed_tokens: s2, ends_at: "2026-01-23T16:00:00Z", warn_at: "2026-01-16T16:00:00Z", keep_at: ~, renew_at: ~, ends_soon: false}
answers: {renew: {}}
cases:
  - name: one renewal serves all who ask, and a token is used before it ends for want of calls
    key: books
    steps:
      - {when: connection.answered, then: {state: new}}
      - {when: connection.opened, then: {state: connected, calls: []}}
      - {when: connection.due, data: {number: 1}, then: {calls: {renew: {connector: books, number: 1}}}}
      - {when: connection.due, data: {number: 1}, then: {calls: []}}
      - {when: connection.renewed, then: {state: connected, fields: {number: 2, sealed_tokens: s2, renewing: false}}}
      - {when: renew.ok}
      - {when: connection.due, data: {number: 1}, then: {calls: []}}
      - {when: connection.renewed, then: {fields: {number: 2}}}
      - {when: connection.opened, then: {fields: {number: 3, sign_ins: 2}}}
      - {wait: 31d, then: {state: connected, calls: [renew]}}
  - name: a person is told before the end, and whenever the system refuses
    key: books
    steps:
      - {when: connection.opened}
      - {when: connection.renewed}
      - {wait: 54d, then: {state: ends_soon, exceptions: [{class: hold, summary: "ends at 2026-01-23"}]}}
      - {when: connection.due, data: {number: 2}, then: {calls: [renew]}}
      - {when: connection.renewed, data: {of: 2, ends_soon: true, sealed_tokens: s3}, then: {state: ends_soon, fields: {number: 3}}}
      - {when: connection.refused, data: {of: 2, trouble: late}, then: {state: ends_soon}}
      - {when: connection.refused, data: {of: 3, trouble: sign in}, then: {state: refused, exceptions: [{class: hold, summary: "Books: sign in"}]}}
      - {when: retry, then: {calls: [renew]}}
      - {when: connection.refused, data: {of: 3, trouble: sign in}, then: {state: refused}}
      - {when: connection.opened, data: {warn_at: ~, keep_at: ~}, then: {state: connected, exceptions: []}}
      - {when: connection.refused, data: {of: 4, trouble: sign in}}
      - {when: connection.retire, then: {ended: completed, exceptions: []}}
"#;

    const INTEGRATION: &str = r#"
process: deployment
data:
  deployment.apply: {hash: b, files: packed b, instead_of: a, former_hash: a, former_files: packed a, by: anna, reason: new fields, at: "2026-12-23T08:00:00Z"}
  deployment.refuse: {number: 1, node: n2, trouble: a secret is missing}
  deployment.end: {by: anna, reason: back to the files, at: "2026-12-23T09:00:00Z"}
cases:
  - name: whoever has not seen what runs now overwrites nothing
    key: integration
    steps:
      - {when: deployment.apply, then: {state: applied, fields: {number: 1, hash: b, former_hash: a}}}
      - {when: deployment.apply, data: {hash: c, instead_of: a}, then: {fields: {number: 1, hash: b}}}
      - {when: deployment.apply, data: {hash: c, instead_of: b, former_hash: b}, then: {fields: {number: 2, hash: c, former_hash: b}}}
      - {when: deployment.end, then: {state: applied, fields: {hash: ~}}}
      - {when: deployment.apply, data: {instead_of: whatever its own files are}, then: {fields: {number: 3, hash: b}}}
  - name: what a node cannot run is taken back for all, and somebody is told
    key: integration
    steps:
      - {when: deployment.apply}
      - {when: deployment.refuse, data: {number: 7}, then: {state: applied}}
      - when: deployment.refuse
        then: {state: refused, fields: {hash: a, files: packed a}, exceptions: [{class: hold, summary: "integration 1 does not run on n2, so the one before it runs: a secret is missing"}]}
      - {when: retry, then: {state: applied, exceptions: [], fields: {hash: a}}}
"#;

    #[test]
    fn an_integration_is_applied_to_all_nodes_or_taken_back() {
        assert_passes("deployment", INTEGRATION, 2);
    }

    const PROPOSED_DEPLOYMENT: &str = r#"
process: deployment_review
data:
  review.proposed: {files: b, former_files: a, proposal: "{}", summary: new fields, owner: desk, until: "2026-11-30T00:00:00Z"}
  review.approved: {approval: boris}
  review.withdrawn: {by: anna, reason: a slip}
cases:
  - name: after a crash it waits again with its approvals, until it expires
    steps:
      - {when: review.proposed}
      - {when: review.approved}
      - {when: review.released, then: {state: deploying, exceptions: []}}
      - {when: review.withdrawn, then: {verdict: rejected}}
      - {when: review.released, then: {verdict: rejected}}
      - {wait: 1m, then: {state: waiting, fields: {approvals: [boris]}, exceptions: [{class: hold}]}}
      - {wait: 400d, then: {state: expired, exceptions: []}}
"#;

    #[test]
    fn a_proposed_deployment_is_released_once() {
        assert_passes(DEPLOYMENT_REVIEW, PROPOSED_DEPLOYMENT, 1);
    }

    const FAILING_SOURCE: &str = r#"
process: poll
data:
  poll.configured: {connector: mail, operation: take, owner: desk, pages_max: 9, start: ~}
  poll.due: {at: "2026-12-23T08:00:00Z"}
answers:
  ask: {cursor: c, more: false, read: 1, accepted: 1, duplicate: 0, quarantined: 0, rejected: 0}
cases:
  - name: scheduled runs do not leave the hold until one works
    steps:
      - {when: poll.configured}
      - {when: poll.due}
      - {when: ask.failed, then: {state: failed, exceptions: [{class: hold}]}}
      - {when: poll.due, then: {state: failed, calls: {ask: {page: 0}}, exceptions: [{class: hold}]}}
      - {when: poll.due, then: {calls: []}}
      - {when: ask.failed, then: {state: failed, exceptions: [{class: hold}]}}
      - {when: poll.due, then: {state: failed, calls: [ask]}}
      - {when: ask.ok, then: {state: idle, exceptions: [], fields: {cursor: c, page: 1, trouble: ""}}}
  - name: a pause and a retry wait for the call under way
    steps:
      - {when: poll.configured}
      - {when: poll.due}
      - {when: ask.failed}
      - {when: poll.due}
      - {when: retry, then: {state: failed, calls: []}}
      - {when: poll.pause, then: {state: failed}}
      - {when: ask.failed, then: {state: paused, exceptions: []}}
"#;

    #[test]
    fn a_source_that_keeps_failing_has_one_exception() {
        assert_passes("poll", FAILING_SOURCE, 2);
    }

    const SECOND_PERSON: &str = r#"
process: approval
data:
  approval.proposed:
    {to: order/SO-1, summary: Cancel order/SO-1, change: {do: cancel, exception: 7}, shown: {}, basis: {}, approval_salt: x, by: anna,
     person: anna, role: operator, groups: [], reason: wrong, rule: two people, owner: desk, until: "2026-11-30T00:00:00Z"}
  approval.approved: {by: boris, person: boris, reason: ""}
  approval.rejected: {by: boris, person: boris, reason: no}
  approval.withdrawn: {by: anna, person: anna, reason: a slip}
  approval.switched: {}
answers: {carry_out: {}}
cases:
  - name: somebody else approves it, once
    steps:
      - {when: approval.proposed, then: {state: waiting, calls: [], exceptions: [{class: hold, summary: Cancel order/SO-1}]}}
      - {when: approval.approved, data: {person: anna}, then: {state: waiting, verdict: rejected, calls: []}}
      - {when: approval.approved, then: {state: approved, exceptions: [], calls: {carry_out: {to: order/SO-1, agreed: {by: anna, approved_by: boris}}}}}
      - {when: approval.approved, then: {verdict: rejected, calls: []}}
      - {when: approval.rejected, then: {verdict: rejected}}
      - {run: true, then: {ended: completed}}
  - name: what cannot be carried out says why
    steps:
      - {when: approval.proposed}
      - {when: approval.approved}
      - {when: carry_out.failed, then: {ended: failed}}
  - name: it is rejected by somebody else, and withdrawn by whoever proposed it
    steps:
      - {when: approval.proposed}
      - {when: approval.rejected, data: {person: anna}, then: {state: waiting}}
      - {when: approval.withdrawn, data: {person: boris}, then: {state: waiting}}
      - {when: retry, then: {state: waiting, verdict: rejected}}
      - {when: approval.rejected, then: {state: rejected, ended: cancelled, exceptions: []}}
  - name: it is withdrawn
    steps:
      - {when: approval.proposed}
      - {when: approval.withdrawn, then: {state: withdrawn, ended: cancelled}}
  - name: a pause is approved again if the node has crashed before it
    steps:
      - {when: approval.proposed, data: {change: {do: pause, connector: erp}}}
      - {when: approval.approved, then: {state: switching, calls: []}}
      - {wait: 1m, then: {state: waiting, exceptions: [{class: hold}]}}
      - {when: approval.approved, then: {state: switching}}
      - {when: approval.switched, then: {ended: completed}}
  - name: it expires
    steps:
      - {when: approval.proposed}
      - {wait: 400d, then: {state: expired, ended: cancelled, exceptions: []}}
"#;

    #[test]
    fn a_proposed_change_is_decided_once_and_by_somebody_else() {
        assert_passes(APPROVAL, SECOND_PERSON, 6);
    }

    #[test]
    fn a_connection_is_renewed_by_one_and_tells_a_person_when_one_is_needed() {
        assert_passes("connection", SIGN_IN, 2);
    }

    #[test]
    fn the_cross_reference_passes_on_what_is_linked_and_holds_what_is_not() {
        assert_passes(XREF, CROSS_REFERENCE, 3);
    }

    const MATCHED: &str = r#"
process: xref
data:
  xref.linked: {entity: customer/C-7}
  xref.passed: {to: "xref/erp:customer:17", event: record.seen, data: {record: {name: Acme}}, source: erp, match: true}
  xref.doubted: {doubt: it may be C-7, candidates: [], owner: sales, can_link: true}
cases:
  - name: the newest record waits for a person, and is passed on once
    steps:
      - {when: xref.passed}
      - {wait: 2d, then: {state: matching, exceptions: []}}
      - {when: xref.doubted, then: {exceptions: [{class: hold, summary: C-7}]}}
      - {when: xref.passed, data: {data: {record: {name: Bolt}}}, then: {state: doubtful}}
      - {decide: "Same: link them", reason: one firm, then: {state: matching, fields: {choice: link}}}
      - {when: xref.linked, then: {state: linked, calls: {pass_on: {data: {record: {name: Bolt}}}}}}
  - name: only the record that was judged is set aside, and other messages do not wait there unseen
    steps:
      - {when: xref.passed}
      - {when: xref.dismissed, data: {record: {name: Bolt}}, then: {state: matching}}
      - {when: xref.dismissed, data: {record: {name: Acme}}, then: {state: set_aside}}
      - {when: xref.passed, data: {match: false}, then: {state: unlinked, calls: [wait_again]}}
"#;

    #[test]
    fn the_cross_reference_for_matching_does_the_same_and_keeps_unknown_records() {
        let (process, reader) = (parse_builtin(MATCHING.0, MATCHING.1), Reader::default());
        assert!(check::check(&process).is_empty(), "{:?}", check::check(&process));
        for text in [CROSS_REFERENCE, MATCHED] {
            let ran = cases::run(&reader.read("cases.test.yaml", text).expect("it is YAML"), &process);
            let failed: Vec<_> = ran.iter().filter_map(|case| case.failure.as_ref()).collect();
            assert!(failed.is_empty() && ran.len() > 1, "{failed:#?}");
        }
    }

    const STATEMENTS: &str = r#"
process: statement_chain
data:
  chain.extended: {from: "2026-03-02", opening: 0, to: "2026-03-02", closing: 101}
  chain.checked: {account: "1/2", currency: EUR, owner: treasury}
cases:
  - name: a gap is an exception until its statement arrives
    steps:
      - {when: chain.extended}
      - {when: chain.checked, then: {state: unbroken}}
      - {when: chain.extended, data: {from: "2026-03-04", opening: 302.00, to: "2026-03-04", closing: 703}, then: {exceptions: []}}
      - {when: chain.checked, then: {exceptions: [{class: hold, summary: "2026-03-02 with 101 EUR and the next begins on 2026-03-04 with 302.00"}]}}
      - {when: chain.extended, data: {from: "2026-03-03", opening: 101.00, to: "2026-03-03", closing: 302}}
      - when: chain.checked
        then: {state: unbroken, exceptions: [], fields: {runs: [{from: "2026-03-02", opening: 0, to: "2026-03-04", closing: 703}]}}
  - name: an accepted gap stays quiet, and the next does not
    steps:
      - {when: chain.extended, data: {from: "2026-03-04", opening: 302, to: "2026-03-04", closing: 703}}
      - {when: chain.extended}
      - {when: chain.checked, then: {state: broken}}
      - {decide: It is booked by hand, reason: the bank has lost it, then: {state: unbroken}}
      - {when: chain.checked, then: {state: unbroken}}
      - {when: chain.extended, data: {from: "2026-03-06", opening: 9, to: "2026-03-06", closing: 9}}
      - {when: chain.checked, then: {exceptions: [{class: hold, summary: "chain: one ends on 2026-03-04"}]}}
  - name: a balance that returns later hides no gap
    steps:
      - {when: chain.extended}
      - {when: chain.extended, data: {from: "2026-03-04", opening: 50, to: "2026-03-04", closing: 0}}
      - {when: chain.checked, then: {state: broken}}
  - name: a statement without entries within a run is no gap
    steps:
      - {when: chain.extended}
      - {when: chain.extended, data: {from: "2026-03-05", opening: 101, to: "2026-03-05", closing: 7}}
      - {when: chain.extended, data: {from: "2026-03-03", opening: 101, to: "2026-03-03", closing: 101}}
      - {when: chain.checked, then: {state: unbroken}}
  - name: a notified entry must be in the statement once its day is over
    steps:
      - {when: chain.notified, data: {day: "2026-03-02", count: 1}}
      - {when: chain.extended}
      - {when: chain.checked, then: {state: unbroken}}
      - {when: chain.extended, data: {from: "2026-03-03", opening: 101, to: "2026-03-03", closing: 302}}
      - {when: chain.checked, then: {exceptions: [{class: hold, summary: lacks 1 of the notified entries}]}}
      - {when: chain.notified, data: {day: "2026-03-02", count: 0}}
      - {when: chain.checked, then: {state: unbroken, fields: {unconfirmed: {}}}}
"#;

    #[test]
    fn the_statements_of_an_account_must_form_one_chain() {
        assert_passes("statement_chain", STATEMENTS, 5);
    }

    /// Runs `count` cases of a built-in process.
    fn assert_passes(process: &str, text: &str, count: usize) {
        let mut catalog = Catalog::default();
        add_builtin(&mut catalog);
        let reader = Reader::default();
        let read = reader.read("cases.test.yaml", text).expect("it is YAML");
        let ran = cases::run(&read, catalog.newest(process).expect("it is built in"));
        let failed: Vec<_> =
            ran.iter().filter_map(|case| Some((&case.name, case.failure.as_ref()?))).collect();
        assert!(failed.is_empty() && ran.len() == count, "{failed:#?}");
    }
}
