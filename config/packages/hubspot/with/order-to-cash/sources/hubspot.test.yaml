source: hubspot

cases:
  - name: 10 x 100 with 20 % off is 800.00, for the primary company and the billing contact
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "930", deal_currency_code: null, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [{id: "100", properties: {name: Delivery, quantity: "1", price: "30", amount: "30"}},
         {id: "99", properties: {name: Chair, hs_sku: CHAIR-1, quantity: "1", price: "100", amount: "100.00"}},
         {id: "98", properties: {name: Chair, hs_sku: CHAIR-1, quantity: "10", price: "100", amount: "800.00"}}],
       companies: [{id: "4", types: [{category: HUBSPOT_DEFINED, typeId: 341}], properties: {name: Agency}},
         {id: "5", types: [{category: HUBSPOT_DEFINED, typeId: 5}], properties: {name: ACME, address: Hafenstr. 1, zip: "20457",
           country: Deutschland}}], contacts: [
         {id: "1", types: [{label: null}], properties: {email: anna@acme.example}},
         {id: "2", types: [{label: Billing contact}], properties: {email: ap@acme.example}}]}
    then:
      - event: order.reported
        to: order/hubspot-77
        data:
          changed_at: "2099-03-02T09:00:00.123Z"
          cancelled: false
          order:
            number: "77"
            date: "2099-03-01"
            customer: {id: company-5, name: ACME, email: ap@acme.example, address: {street: Hafenstr. 1, postal_code: "20457", country: DE}}
            lines:
              - {sku: CHAIR-1, quantity: 10, unit_price: {amount: 80}, discount: {amount: 200.00}, net: {amount: 800.00}}
              - {sku: CHAIR-1, quantity: 1, net: {amount: 100.00}}
              - {description: Delivery, net: {amount: 30.00}}
            total: {amount: 930.00, currency: EUR}

  - name: a deal without line items is one line, and one without a company is a contact's
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "5000", deal_currency_code: JPY, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [],
       companies: [], contacts: [{id: "1", types: [], properties: {firstname: Aiko, lastname: null, email: aiko@example.com, country: jp}}]}
    then:
      - event: order.reported
        to: order/hubspot-77
        data:
          order:
            customer: {id: contact-1, name: Aiko, email: aiko@example.com, address: {country: JP}}
            lines: [{description: Chairs, quantity: 1, net: {amount: 5000, currency: JPY}}]

  - name: a currency with three decimals
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "10.125", deal_currency_code: KWD, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [{id: "1", properties: {name: Tea, quantity: "3", price: "3.375", amount: "10.125"}}],
       companies: [{id: "5", types: [], properties: {name: ACME, country: Germany}}], contacts: []}
    then:
      - event: order.reported
        to: order/hubspot-77
        data:
          order: {lines: [{net: {amount: 10.125}}], total: {amount: 10.125, currency: KWD}}

  - name: an amount that differs from the line items stays, so that the order is held
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "90", deal_currency_code: null, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [{id: "1", properties: {name: Chair, quantity: "1", price: "100", amount: "100"}}],
       companies: [{id: "5", types: [], properties: {name: ACME, country: Germany}}], contacts: []}
    then:
      - event: order.reported
        to: order/hubspot-77
        data:
          order: {lines: [{net: {amount: 100.00}}], total: {amount: 90.00}}

  - name: a deal that is lost after it was won is cancelled
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: lost, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "800", deal_currency_code: null, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [],
       companies: [{id: "5", types: [], properties: {name: ACME, country: Germany}}], contacts: []}
    then:
      - event: order.reported
        to: order/hubspot-77
        data:
          cancelled: true

  - name: a reopened deal is shown to a person
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: open, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "800", deal_currency_code: null, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [],
       companies: [{id: "5", types: [], properties: {name: ACME, country: Germany}}], contacts: []}
    quarantined: reopened

  - name: an old deal that is imported is not invoiced again
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "800", deal_currency_code: null, closedate: "1998-01-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [],
       companies: [{id: "5", types: [], properties: {name: ACME, country: Germany}}], contacts: []}
    quarantined: close date

  - name: a deal needs an amount
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: null, deal_currency_code: null, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [],
       companies: [{id: "5", types: [], properties: {name: ACME, country: Germany}}], contacts: []}
    quarantined: needs an amount

  - name: a deal needs a customer
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "800", deal_currency_code: null, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [],
       companies: [], contacts: []}
    quarantined: a company or a contact

  - name: an unknown country is not guessed
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "800", deal_currency_code: null, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [],
       companies: [{id: "5", types: [], properties: {name: ACME, country: Atlantis}}], contacts: []}
    quarantined: tables/hubspot_countries.csv

  - name: a subscription is not an order
    type: deal
    body:
      {id: "77", changed_at: "2099-03-02T09:00:00.123Z", outcome: won, wins: ["2099-03-02T08:00:00Z", "2099-02-28T23:30:00Z"], cut: false,
       properties: {dealname: Chairs, amount: "800", deal_currency_code: null, closedate: "2099-03-01T00:00:00Z"},
         account: {currency: EUR, timezone: Europe/Berlin},
       lines: [{id: "1", properties: {name: Plan, quantity: "1", amount: "800", recurringbillingfrequency: monthly}}],
       companies: [{id: "5", types: [], properties: {name: ACME, country: Germany}}], contacts: []}
    quarantined: recurring
