connector: salesforce

cases:
  - name: a later edit does not move the days on which an opportunity was won and lost
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: UTC}
    calls:
      - {step: organization, answer: {body: {features: {multiCurrency: false, defaultCurrencyIsoCode: EUR}}}}
      - {step: stages, answer: {body: {done: true, records: [{ApiName: Won}]}}}
      - step: page
        answer:
          body:
            done: false
            records:
              - Id: 006A
                Amount: 800
                IsWon: false
                IsClosed: true
                OpportunityHistories:
                  done: true
                  records:
                    - {StageName: Won, CreatedDate: "2025-11-03T10:00:00.000+0000"}
                    - {StageName: Won, CreatedDate: "2025-11-04T10:00:00.000+0000"}
                    - {StageName: Lost, CreatedDate: "2025-11-20T10:00:00.000+0000"}
                    - {StageName: Lost, CreatedDate: "2025-11-21T10:00:00.000+0000"}
    result:
      next: {after: 006A}
      sales: [{number: 006A, total: 800.00 EUR, shipped_at: "2025-11-03T10:00:00.000Z", cancelled_at: "2025-11-20T10:00:00.000Z"}]
