connector: certinia

cases:
  - name: the deferred share is taken back on the day of the invoice, and earned over the service
    operation: defer_revenue
    input: {reference: billing-A-1, lines: [{sku: SEAT, net: 62 EUR, date: 2025-12-20, from: 2026-01-15, until: 2026-02-14, share: 0.5}]}
    calls:
      - answer: {body: {records: [{Id: a01, Name: Other}, {Id: a02, Name: Syncline}]}}
      - request: {method: PATCH, body: {Amount__c: -31, CurrencyIsoCode: EUR, StartDate__c: 2025-12-20, EndDate__c: 2025-12-20, ffrrtemplate__c: a02}}
        answer: {status: 201, body: {id: a11, success: true}}
      - answer: {body: {records: [{Amount__c: -31, CurrencyIsoCode: EUR}]}}
      - request: {method: PATCH, body: {Name: billing-A-1, Product__c: SEAT, Amount__c: 31, StartDate__c: 2026-01-15, EndDate__c: 2026-02-14}}
        answer: {status: 201, body: {id: a12, success: true}}
      - answer: {body: {records: [{Amount__c: 31, CurrencyIsoCode: EUR}]}}
    result: {missing: 0}

  - name: nothing is stored without a template that splits by days
    operation: defer_revenue
    input: {reference: billing-A-1, lines: [{net: 31 EUR, date: 2026-01-15, from: 2026-01-15, until: 2026-02-14, share: 1}]}
    calls:
      - answer: {body: {records: []}}
    failed: exactly one template named Syncline

  - name: an amount that the org has rounded is not accepted
    operation: defer_revenue
    input: {reference: billing-A-1, lines: [{net: 31.125 KWD, date: 2026-01-15, from: 2026-01-15, until: 2026-02-14, share: 1}]}
    calls:
      - answer: {body: {records: [{Id: a02, Name: Syncline}]}}
      - answer: {status: 201, body: {id: a11, success: true}}
      - answer: {body: {records: [{Amount__c: -31.13, CurrencyIsoCode: KWD}]}}
    dead: has not stored -31.125 KWD

  - name: a share is stored under the key of its own document, so an equal credit of the same day does not replace it
    operation: defer_revenue
    input:
      reference: billing-A-1
      lines: [{sku: SEAT, net: -31 EUR, date: 2026-01-15, from: 2026-01-15, until: 2026-02-14, share: 1, share_of: {id: INV-1-C1, net: -31 EUR, reference: INV-1-C1}}]
    calls:
      - answer: {body: {records: [{Id: a02, Name: Syncline}]}}
      - request: {path: /services/data/v62.0/sobjects/RevenueLine__c/Key__c/37c6a4e107a21073e8583c1c61d928b6-0-billed, body: {Amount__c: 31, EndDate__c: 2026-01-15}}
        answer: {status: 201, body: {id: a11, success: true}}
      - answer: {body: {records: [{Amount__c: 31, CurrencyIsoCode: EUR}]}}
      - request: {body: {Amount__c: -31, StartDate__c: 2026-01-15, EndDate__c: 2026-02-14}}
        answer: {status: 201, body: {id: a12, success: true}}
      - answer: {body: {records: [{Amount__c: -31, CurrencyIsoCode: EUR}]}}
    result: {missing: 0}
