# The directory's accounts, once a day. Each is compared with what HR says of its owner.

source: accounts
title: Accounts in the directory
owner: {team: identity, escalate: "#identity"}
class: {latency: batch, criticality: normal, failure_tolerance: 1d}
poll:
  call: directory.list_accounts
  every: 1d
  start: 1
  items: result.accounts
  cursor: result.next
  more: result.more
  pages: 1000
  message: account

messages:
  account:
    send:
      - {event: account.seen, to: {process: account, key: to_key(body.account.id)}, map: {account: body.account}}
