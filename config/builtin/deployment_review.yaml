# A deployment that waits for approvals or for its time window: `deployment_review/<hash>-<number>`. Part of the program. The node holds
# each step against the policy: src/operations/deployment/approval.rs.

process: deployment_review
version: 1
title: Proposed deployment
owner: {team: integration}
class: {criticality: high}
initial: new

fields:
  files: {type: text, mask: true}               # packed
  former_files: {type: text, mask: true}        # those that they replace
  proposal: text               # who proposed what, and the node's findings, as JSON
  approvals: list              # each as JSON
  summary: text
  owner: text                  # the team that is notified
  until: text
  decided_by: text
  decided_reason: text

messages:
  review.proposed: {is: event, starts: true, out_of_turn: reject}
  review.checked: {is: event, out_of_turn: reject}     # proposed again, with newer findings
  review.approved: {is: event, out_of_turn: reject}
  review.rejected: {is: event, out_of_turn: reject}
  review.withdrawn: {is: event, out_of_turn: reject}
  review.outdated: {is: event, out_of_turn: reject}    # other files were deployed
  review.released: {is: event, out_of_turn: reject}
  review.deployed: {is: event, out_of_turn: reject}

effects: {}

states:
  new:
    on:
      review.proposed:
        set: {files: data.files, former_files: data.former_files, proposal: data.proposal, approvals: "[]", summary: data.summary, owner: data.owner, until: data.until}
        to: waiting

  waiting:
    hold:
      reason: deployment_review.summary
      cause: "'a deployment waits'"
      owner_by: deployment_review.owner
    on:
      review.checked: {set: {proposal: data.proposal}}
      review.approved: {set: {approvals: "deployment_review.approvals + [data.approval]"}}
      review.rejected: {set: {decided_by: data.by, decided_reason: data.reason}, to: rejected}
      review.withdrawn: {set: {decided_by: data.by, decided_reason: data.reason}, to: withdrawn}
      review.outdated: {to: outdated}
      review.released: {to: deploying}
      review.deployed: {to: deployed}
      retry: {to: waiting}
    at:
      - {time: deployment_review.until, to: expired}

  # Nobody can withdraw it now. If the node crashes here, it waits again, with its approvals.
  deploying:
    waits_for: [review.deployed]
    on:
      review.deployed: {to: deployed}
      review.outdated: {to: outdated}
    after:
      1m: {to: waiting}

  deployed: {end: completed}
  rejected: {end: cancelled}
  withdrawn: {end: cancelled}
  outdated: {end: cancelled}
  expired: {end: cancelled}
