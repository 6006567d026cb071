# OData batches apply all of their requests or none, and answer with a status for each.

connector: erp
title: ERP
owner: {team: erp, escalate: "#erp"}
base_url: {ref: "env:ERP_URL", default: "http://127.0.0.1:7300"}
auth: {scheme: none}

operations:
  change_prices:
    method: POST
    path: /$batch
    body:
      requests: "input.prices.map(price, {'id': price.sku, 'atomicityGroup': 'all', 'method': 'PATCH', 'url': 'Products(' + price.id + ')', 'headers': {'Content-Type': 'application/json'}, 'body': {'Price': price.amount}})"
    idempotency: natural
    expect: []                 # a price list books nothing
    outcomes:
      - {when: "status == 200 && body.responses.all(one, one.status < 300)", is: ok, result: {}}
      - {when: "status == 200", is: failed, detail: "body.responses.filter(one, one.status >= 300)[0].body.error.message"}

  # Services that take only multipart batches, such as SAP's OData version 2, get them as text.
  change_prices_multipart:
    method: POST
    path: /$batch
    headers: {Content-Type: "'multipart/mixed; boundary=batch'", Accept: "'multipart/mixed'"}
    body: >-
      '--batch\r\nContent-Type: multipart/mixed; boundary=change\r\n\r\n'
      + input.prices.transformList(i, price,
          '--change\r\nContent-Type: application/http\r\nContent-Transfer-Encoding: binary\r\nContent-ID: %d\r\n\r\n'.format([i + 1])
          + 'PATCH Products(%s) HTTP/1.1\r\nContent-Type: application/json\r\n\r\n%s\r\n'.format([urlencode(string(price.id)), string({'Price': price.amount})])
        ).join('')
      + '--change--\r\n--batch--\r\n'
    answer: text
    idempotency: natural
    expect: []                 # a price list books nothing
    outcomes:
      - {when: "status < 300 && body.matches('(?m)^HTTP/1.1 5')", is: retry}
      - {when: "status < 300 && body.matches('(?m)^HTTP/1.1 4')", is: failed, detail: "last(body.split('HTTP/1.1 '))"}
      - {when: "status < 300 && body.matches('(?m)^HTTP/1.1 2')", is: ok, result: {}}
      - {when: "status < 300", is: retry}
