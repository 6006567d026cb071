# Odoo 16 to 18, through `execute_kw` of its JSON-RPC API. Write the version into tables/odoo_version.csv.
#
#   ODOO_URL        https://your-company.odoo.com
#   ODOO_DATABASE   the name of the database
#   ODOO_USER_ID    the number of the key's user, which the address shows when you open it under Settings, Users
#   ODOO_KEY        an API key (Preferences, Account Security)
#
# On Odoo Online, the external API needs the Custom plan. For a server in your own network, write
# `connectors: {odoo: {allow_private: true}}` in company.yaml.
#
# Run only against /jsonrpc of Odoo 19, with the version set to 19. Odoo 16, 17 and 18 were not run: what differs in them (`odoo_names` and
# the other uses of `odoo_version`) is written from the source of 16 and 17, and from parts of that of 18. `connectors check` compares the fields.

connector: odoo
title: Odoo
owner: {team: integration, escalate: "#integration"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
base_url: {ref: "env:ODOO_URL"}
auth:
  scheme: none
  body:
    params.args.0: {ref: "env:ODOO_DATABASE"}
    params.args.1: {ref: "env:ODOO_USER_ID"}
    params.args.2: {ref: "env:ODOO_KEY"}
limits: {concurrency: 1, rate: 60/m, burst: 5}        # Odoo Online wants one call a second, and none at the same time
timeout: 150s                                         # Odoo's workers end a request after 120 s
links: {sales_order: "/web#model=sale.order&id={id}", invoice: "/web#model=account.move&id={id}"}
retry: {base: 1s, cap: 10m, within: 24h}
breaker: {failures: 10, open_for: 1m}
strict: true
response_max: 16777216
receives: {jsonrpc: text, error: {data: {"name, message": text}}}

# Errors have the status 200, and their transaction is rolled back.
outcomes:
  - {when: "status == 200 && default(body.error.data.name, '') == 'odoo.exceptions.AccessDenied'", is: reauthenticate}
  - {when: "status == 200 && default(body.error.data.name, '') == 'odoo.exceptions.LockError'", is: busy, detail: body.error.data.message}
  - when: "status == 200 && default(body.error.data.name, '').matches('^(odoo\\\\.exceptions|builtins|werkzeug)\\\\.')"
    is: failed
    detail: body.error.data.message
  - {when: "status == 200 && has(body.error)", is: retry, detail: "default(body.error.data.message, 'Odoo reports an error')"}
  - {when: "status == 200 && !has(body.jsonrpc)", is: unclear, detail: the answer is not JSON-RPC}

operations: {}
