# The simulated shop, for the tie-out.

connector: webshop
title: Simulated shop
owner: {team: commerce, escalate: "#shop"}
sandbox: true
base_url: {ref: "env:SYNCLINE_WEBSHOP_URL", default: "http://127.0.0.1:7272/webshop"}
auth: {scheme: bearer, token: {ref: "env:SYNCLINE_WEBSHOP_TOKEN", default: sandbox-secret}}
limits: {concurrency: 4, rate: 200/s, burst: 100}
timeout: 10s
strict: true

operations:
  read_figures:
    input: figures_request
    returns: figures_page
    method: POST
    path: /v1/read_figures
    body: input
    idempotency: read
    result:
      sales: "body.result.sales.map(sale, merge(sale, {'id': system_name() + '-' + sale.id}))"
      next?: body.result.next
