connector: shop
owner: {team: simulation}
base_url: http://127.0.0.1:1/shop
auth: {scheme: none}
limits: {concurrency: 2}
timeout: 2s
ordered: true
retry: {base: 200ms, cap: 5s, within: 4m, attempts_max: 12}
operations:
  put:
    method: PUT
    path: "/{input.order}/{input.step}"
    headers: {Idempotency-Key: key}
    idempotency: header
    uncertain: resend
---
connector: bank
owner: {team: simulation}
base_url: http://127.0.0.1:1/bank
auth: {scheme: none}
limits: {concurrency: 3, rate: 5/s, burst: 2}
timeout: 2s
breaker: {failures: 4, open_for: 3s}
retry: {base: 200ms, cap: 5s, within: 4m, attempts_max: 12}
operations:
  pay:
    method: POST
    path: /payments
    headers: {Idempotency-Key: key}
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 503", is: busy}
    probe:
      method: GET
      path: /payments
      query: {key: key}
      headers: {Idempotency-Key: key}
      found: "status == 200 && size(body.items) > 0"
      absent: "status == 200 && size(body.items) == 0"
      result: {id: "body.items[0]"}
      after: 5s
---
connector: post
owner: {team: simulation}
base_url: http://127.0.0.1:1/post
auth: {scheme: none}
limits: {concurrency: 4}
timeout: 2s
retry: {base: 200ms, cap: 5s, within: 4m, attempts_max: 12}
operations:
  mail:
    method: POST
    path: /mails
    headers: {Idempotency-Key: key}
    idempotency: none
    uncertain: hold
    outcomes:
      - {when: "status == 503", is: busy}
