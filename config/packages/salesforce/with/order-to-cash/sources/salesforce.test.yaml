source: salesforce

cases:
  - name: 10 x 100 with 20 % off is a line of 800.00, in the currency of the org
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: 800.0, IsWon: true, IsClosed: true, CloseDate: "2099-03-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]},
         OpportunityContactRoles: {records: [{Contact: {Email: ap@acme.example}}]},
       organization: {multiple_currencies: false, currency: EUR, timezone: Europe/Berlin}, AccountId: 001A000000000001AA,
       Account: {Name: ACME, BillingStreet: "Hafenstr. 1\r\nFloor 2", BillingCity: Hamburg, BillingState: null, BillingPostalCode: "20457",
         BillingCountry: Germany,
         ShippingStreet: null, ShippingCity: null, ShippingState: null, ShippingPostalCode: null, ShippingCountry: null},
       OpportunityLineItems: {done: true, records: [{Product2: {Name: Chair}, ProductCode: CHAIR-1, Quantity: 10.0, UnitPrice: 100.0,
         TotalPrice: 800.0}]}}
    then:
      - event: order.reported
        to: order/salesforce-006A000000000001AA
        data:
          changed_at: "2099-03-02T09:00:00.000Z"
          cancelled: false
          order:
            date: "2099-03-01"
            customer: {name: ACME, email: ap@acme.example, address: {street: Hafenstr. 1, street2: Floor 2, country: DE}}
            lines: [{sku: CHAIR-1, description: Chair, quantity: 10, unit_price: {amount: 80}, discount: {amount: 200.00}, net: {amount: 800.00}}]
            total: {amount: 800.00, currency: EUR}

  - name: the same product twice, and a discount on the whole as a product, with three decimals
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: 12.5, IsWon: true, IsClosed: true, CloseDate: "2099-03-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]}, OpportunityContactRoles: null,
       organization: {multiple_currencies: true, currency: null, timezone: UTC}, CurrencyIsoCode: KWD, AccountId: 001A000000000001AA,
       Account: {Name: ACME, BillingStreet: "Hafenstr. 1\r\nFloor 2", BillingCity: Hamburg, BillingState: null, BillingPostalCode: "20457",
         BillingCountry: Germany,
         ShippingStreet: null, ShippingCity: null, ShippingState: null, ShippingPostalCode: null, ShippingCountry: null},
       OpportunityLineItems: {done: true, records: [
         {Product2: {Name: Tea}, ProductCode: TEA, Quantity: 3.0, UnitPrice: 3.375, TotalPrice: 10.125},
         {Product2: {Name: Tea}, ProductCode: TEA, Quantity: 1.0, UnitPrice: 3.375, TotalPrice: 3.375},
         {Product2: {Name: Rebate}, ProductCode: null, Quantity: 1.0, UnitPrice: -1.0, TotalPrice: -1.0}]}}
    then:
      - event: order.reported
        to: order/salesforce-006A000000000001AA
        data:
          order: {lines: [{net: {amount: 10.125}}, {net: {amount: 3.375}}, {description: Rebate, net: {amount: -1}}],
            total: {amount: 12.500, currency: KWD}}

  - name: an opportunity without products is one line
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: 5000.0, IsWon: true, IsClosed: true, CloseDate: "2099-03-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]}, OpportunityContactRoles: null,
       organization: {multiple_currencies: true, currency: null, timezone: UTC}, CurrencyIsoCode: JPY, AccountId: 001A000000000001AA,
       Account: {Name: ACME, BillingStreet: "Hafenstr. 1\r\nFloor 2", BillingCity: Hamburg, BillingState: null, BillingPostalCode: "20457",
         BillingCountry: Germany,
         ShippingStreet: null, ShippingCity: null, ShippingState: null, ShippingPostalCode: null, ShippingCountry: null},
       OpportunityLineItems: {done: true, records: []}}
    then:
      - event: order.reported
        to: order/salesforce-006A000000000001AA
        data:
          order: {lines: [{description: Chairs, quantity: 1, net: {amount: 5000, currency: JPY}}]}

  - name: an opportunity that is lost after it was won is cancelled
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: 800.0, IsWon: false, IsClosed: true, CloseDate: "2099-03-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]}, OpportunityContactRoles: null,
       organization: {multiple_currencies: false, currency: EUR, timezone: Europe/Berlin}, AccountId: 001A000000000001AA,
       Account: {Name: ACME, BillingStreet: "Hafenstr. 1\r\nFloor 2", BillingCity: Hamburg, BillingState: null, BillingPostalCode: "20457",
         BillingCountry: Germany,
         ShippingStreet: null, ShippingCity: null, ShippingState: null, ShippingPostalCode: null, ShippingCountry: null},
       OpportunityLineItems: {done: true, records: []}}
    then:
      - event: order.reported
        to: order/salesforce-006A000000000001AA
        data:
          cancelled: true

  - name: a reopened opportunity is shown to a person
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: 800.0, IsWon: false, IsClosed: false, CloseDate: "2099-03-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]}, OpportunityContactRoles: null,
       organization: {multiple_currencies: false, currency: EUR, timezone: Europe/Berlin}, AccountId: 001A000000000001AA,
       Account: {Name: ACME, BillingStreet: "Hafenstr. 1\r\nFloor 2", BillingCity: Hamburg, BillingState: null, BillingPostalCode: "20457",
         BillingCountry: Germany,
         ShippingStreet: null, ShippingCity: null, ShippingState: null, ShippingPostalCode: null, ShippingCountry: null},
       OpportunityLineItems: {done: true, records: []}}
    quarantined: reopened

  - name: an old opportunity that is imported is not invoiced again
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: 800.0, IsWon: true, IsClosed: true, CloseDate: "1998-01-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]}, OpportunityContactRoles: null,
       organization: {multiple_currencies: false, currency: EUR, timezone: Europe/Berlin}, AccountId: 001A000000000001AA,
       Account: {Name: ACME, BillingStreet: "Hafenstr. 1\r\nFloor 2", BillingCity: Hamburg, BillingState: null, BillingPostalCode: "20457",
         BillingCountry: Germany,
         ShippingStreet: null, ShippingCity: null, ShippingState: null, ShippingPostalCode: null, ShippingCountry: null},
       OpportunityLineItems: {done: true, records: []}}
    quarantined: close date

  - name: an opportunity needs an amount
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: null, IsWon: true, IsClosed: true, CloseDate: "2099-03-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]}, OpportunityContactRoles: null,
       organization: {multiple_currencies: false, currency: EUR, timezone: Europe/Berlin}, AccountId: 001A000000000001AA,
       Account: {Name: ACME, BillingStreet: "Hafenstr. 1\r\nFloor 2", BillingCity: Hamburg, BillingState: null, BillingPostalCode: "20457",
         BillingCountry: Germany,
         ShippingStreet: null, ShippingCity: null, ShippingState: null, ShippingPostalCode: null, ShippingCountry: null},
       OpportunityLineItems: {done: true, records: []}}
    quarantined: needs an amount

  - name: an opportunity needs an account
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: 800.0, IsWon: true, IsClosed: true, CloseDate: "2099-03-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]}, OpportunityContactRoles: null,
       organization: {multiple_currencies: false, currency: EUR, timezone: Europe/Berlin}, AccountId: 001A000000000001AA,
       Account: null,
       OpportunityLineItems: {done: true, records: []}}
    quarantined: needs an account

  - name: an unknown country is not guessed
    type: opportunity
    body:
      {Id: 006A000000000001AA, Name: Chairs, Amount: 800.0, IsWon: true, IsClosed: true, CloseDate: "2099-03-01",
        SystemModstamp: "2099-03-02T09:00:00.000+0000",
       OpportunityHistories: {records: [{CreatedDate: "2099-02-28T23:30:00.000+0000"}]}, OpportunityContactRoles: null,
       organization: {multiple_currencies: false, currency: EUR, timezone: Europe/Berlin}, AccountId: 001A000000000001AA,
       Account: {Name: ACME, BillingStreet: "Hafenstr. 1\r\nFloor 2", BillingCity: Hamburg, BillingState: null, BillingPostalCode: "20457",
         BillingCountry: Atlantis,
         ShippingStreet: null, ShippingCity: null, ShippingState: null, ShippingPostalCode: null, ShippingCountry: null},
       OpportunityLineItems: {done: true, records: []}}
    quarantined: tables/salesforce_countries.csv
