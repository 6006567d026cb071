connector: odoo

cases:
  - name: before Odoo 19, sums are read with read_group
    operation: sum_records
    input: {model: account.move.line, domain: [], by: [currency_id], sums: [amount_currency]}
    calls:
      - request:
          body:
            params:
              args:
                - (secret)
                - (secret)
                - (secret)
                - account.move.line
                - read_group
                - []
                - {groupby: [currency_id], fields: ["amount_currency:sum", currency_id], lazy: false}
        answer: {body: {jsonrpc: "2.0", result: [{currency_id: [1, EUR], amount_currency: 119.0}]}}
    result: {rows: [{amount_currency: 119}]}

  - name: services end the figures
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: Europe/Berlin, cursor: {list: services, after: 0}}
    calls:
      - answer: {body: {jsonrpc: "2.0", result: [{id: 3, default_code: SHIPPING}]}}
    result: {services: [SHIPPING], next: null}
