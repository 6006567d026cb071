connector: quickbooks

cases:
  - name: a credit memo that is also applied on another page keeps its payment of nothing
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: UTC, cursor: {list: 5, chart: {currency: USD, uses: {}, undeposited: "4"}}}
    calls:
      - step: page.found
        request:
          query:
            query: select * from Payment where TxnDate >= '2025-11-01' and TxnDate <= '2025-11-30' orderby MetaData.CreateTime maxresults 1000
        answer:
          body:
            QueryResponse:
              Payment:
                - Id: "9"
                  TxnDate: "2025-11-24"
                  TotalAmt: 0
                  Line:
                    - {Amount: 30, LinkedTxn: [{TxnType: Invoice, TxnId: "7"}]}
                    - {Amount: 30, LinkedTxn: [{TxnType: CreditMemo, TxnId: "8"}]}
      - answer: {body: {QueryResponse: {CreditMemo: [{Id: "8", TotalAmt: 50, RemainingCredit: 0}]}}}
    result:
      next: {list: 6}
      entries:
        - id: "9"
          lines: [{account: receivable, amount: -30 USD, settles: "7"}, {account: receivable, amount: 30 USD, settles: "8"}]

  - name: a deposit whose lines do not give its total is not guessed at
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: UTC, cursor: {list: 6, chart: {currency: USD, uses: {"35": bank}, undeposited: "4"}}}
    calls:
      - step: page.found
        answer:
          body:
            QueryResponse:
              Deposit: [{Id: "9", TxnDate: "2025-11-24", TotalAmt: 50, DepositToAccountRef: {value: "35"}, Line: [{Amount: 40}]}]
    failed: the lines that QuickBooks shows of ID-9 do not add up to the total
