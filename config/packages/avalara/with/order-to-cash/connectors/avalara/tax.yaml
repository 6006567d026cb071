# Avalara as the tax engine: one document for each order, and one for each credit note.

extends: avalara

operations:
  calculate_tax:
    steps:
      destination: {result: "coalesce(input.order.ship_to, input.order.customer.address, {})"}
      addresses:
        expect:
          - {that: "avalara_origin().country != null", else: "'tables/avalara.csv lacks the address from which you ship'"}
          - {that: "has(steps.destination.country)", else: "'the order has no address with a country'"}
      known: {call: read_document, with: {code: avalara_code(input.reference), type: "'SalesInvoice'"}, result: result.document}
      # Saving again would take a committed document out of the tax return.
      saved:
        unless: "steps.known != null && steps.known.status == 'Committed'"
        call: save_document
        with:
          document:
            type: "'SalesInvoice'"
            companyCode: "lookup('avalara', 'company', 'value')"
            code: avalara_code(input.reference)
            date: input.order.date
            customerCode: "input.customer_id.substring(0, 50)"
            businessIdentificationNo?: input.order.customer.tax_id
            purchaseOrderNo?: "has(input.order.purchase_order) ? input.order.purchase_order.substring(0, 50) : null"
            currencyCode: input.order.total.currency
            commit: false
            addresses: {shipFrom: avalara_address(avalara_origin()), shipTo: avalara_address(steps.destination)}
            lines: "input.order.lines.transformList(position, line, avalara_line(position, line))"
        result: result.document
      document: {result: "coalesce(steps.saved, steps.known)"}
      # Avalara does not promise the order of its lines.
      lines:
        result: >-
          cel.bind(numbered, index_by(steps.document.lines, 'lineNumber'), input.order.lines.transformList(position, line,
          default(numbered[string(position + 1)][0], {'lineAmount': null, 'tax': 0})))
      compared:
        expect:
          - that: "input.order.lines.all(position, line, steps.lines[position].lineAmount == line.net.amount)"
            else: "'the lines of the document ' + steps.document.code + ' differ from those of the order'"
          - that: "sum(steps.lines.map(line, line.tax)) == steps.document.totalTax"
            else: "'the document ' + steps.document.code + ' has tax that belongs to no line of the order'"
    result:
      # The rate is the sum over the jurisdictions that tax the line.
      lines: >-
        steps.lines.map(line, {'tax': money(line.tax, input.order.total.currency),
        'tax_rate': sum(line.details.map(detail, detail.taxableAmount != 0, detail.rate)) * 100})

  commit_tax:
    steps:
      document:
        call: read_document
        with: {code: avalara_code(input.reference), type: "'SalesInvoice'"}
        expect: [{that: "result.document != null", else: "'Avalara has no document ' + avalara_code(input.reference)"}]
        result: result.document
      committed:
        unless: "steps.document.status == 'Committed'"
        call: commit_document
        with: {code: avalara_code(input.reference), type: "'SalesInvoice'"}
        expect: [{that: "result.status == 'Committed'", else: "'the document has the status ' + result.status"}]
    result: {}

  void_tax:
    steps:
      document:
        call: read_document
        with: {code: avalara_code(input.reference), type: "'SalesInvoice'"}
        expect: [{that: "result.document != null", else: "'Avalara has no document ' + avalara_code(input.reference)"}]
        result: result.document
      voided:
        unless: "steps.document.status == 'Cancelled'"
        call: void_document
        with: {code: avalara_code(input.reference)}
        expect: [{that: "result.status == 'Cancelled'", else: "'the document has the status ' + result.status"}]
    result: {}

  # Avalara takes the same share of each line, and rounds each line's amount and taxes. So five cents for each line count as rounding.
  refund_tax:
    steps:
      known: {call: read_document, with: {code: avalara_code(input.reference), type: "'ReturnInvoice'"}, result: result.document}
      created:
        unless: "steps.known != null"
        call: refund_document
        with:
          code: avalara_code(input.document)
          refund_code: avalara_code(input.reference)
          date: input.date
          percent: "round(input.amount / input.total * 100, 8)"
        result: result.document
      refund: {result: "coalesce(steps.known, steps.created)"}
      compared:
        expect:
          - that: >-
              abs(input.amount.amount + steps.refund.totalAmount + steps.refund.totalTax)
              <= from_minor(5 * size(steps.refund.lines), input.amount.currency).amount
            else: "'the document ' + steps.refund.code + ' takes back ' + string(-steps.refund.totalAmount - steps.refund.totalTax) + ', not ' + input.amount"
      committed:
        unless: "steps.refund.status == 'Committed'"
        call: commit_document
        with: {code: avalara_code(input.reference), type: "'ReturnInvoice'"}
        expect: [{that: "result.status == 'Committed'", else: "'the document has the status ' + result.status"}]
    result: {}
