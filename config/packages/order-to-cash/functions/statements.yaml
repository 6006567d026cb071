# Turns the lines of bank statements into payments.

functions:
  # Money that leaves counts if the bank's code or an earlier payment shows that it goes back. Its words can only add to those.
  is_receipt_or_return:
    takes: {line: statement_line}
    returns: bool
    is: >-
      line.kind != 'fee' && (line.amount > 0 || line.amount < 0 && (line.kind == 'return'
      || line.information.upper().matches('REVERSAL|RETURN|RECALL|RETOUR|STORNO|CHARGEBACK|R(UE|Ü)CK(LAST|BUCH|RUF|BELAST)')))

  to_transfer:
    takes: {line: statement_line}
    returns: received_payment
    let:
      doubts:
        return: "'the bank marks it as money of yours that has come back'"
        other: "'the bank marks it as no payment of a customer (' + line.code + ')'"
        unknown: "'its type ' + line.code + ' is not known to be the payment of a customer'"
      doubt: "line.amount > 0 ? default(doubts[line.kind], null) : null"
    is:
      channel: "'transfer'"
      payer: "default(or_null(line.name), 'unknown')"
      text: line.information
      date: line.date
      amount: money(line.amount, line.currency)
      invoices: "line.amount > 0 && line.kind == 'return' ? [] : line_invoices(line)"
      shares?: "doubt == null ? line_shares(line) : null"
      payout: is_provider(line.name)
      payer_key?: "line.party_account + line.name == '' ? null : sha256(regex.replace(line.party_account + '/' + line.name, ' ', '').upper()).substring(0, 24)"
      doubt?: doubt
      returns?: line.returns
      settled_by?: "line.amount > 0 && doubt == null && !is_provider(line.name) ? find_provider(line.name) : null"
      may_be_refund?: "line.amount < 0 ? true : null"

  # The payer's reference may be a number of their own, so it counts last.
  line_invoices:
    takes: {line: statement_line}
    returns: [text]
    let:
      named: "invoice_numbers(line.text + ' ; ' + line.details)"
    is: "size(named) > 0 ? named : invoice_numbers(line.reference)"

  document_number:
    takes: {text: text}
    returns: text
    let:
      named: distinct(invoice_numbers(text))
    is: "size(named) == 1 ? named[0] : text == '' ? 'unnumbered' : text.upper()"

  # The most that each invoice is offered; null unless the payer has divided the line. What no invoice takes waits for a person.
  line_shares:
    takes: {line: statement_line}
    returns?: [payment_share]
    let:
      named: "size(line.documents) == 1 ? line_invoices(line) : []"
      stated: "line.documents.map(one, {'number': document_number(one.number), 'amount': one.amount})"
      is_whole: "size(stated) < 2 && stated.all(one, one.amount == line.amount && (!(one.number in named) || named[0] == one.number))"
      shares: "stated.filter(one, one.amount > 0 && one.amount == round(one.amount, decimals(line.currency)))"
      groups: "index_by(shares, 'number')"
    is: >-
      line.amount <= 0 || is_whole ? null
      : distinct(shares.map(one, one.number)).map(number, {'number': number, 'amount': sum(groups[number].map(one, one.amount))})

  describe_settled_line:
    takes: {line: map}
    returns: text
    let:
      kind: "line.kind == 'chargeback' && line.amount.amount > 0 ? 'the reversal of a chargeback' : default(or_null(line.code), line.kind)"
    is: "line.provider + ' has booked ' + line.amount + ' on ' + line.date + ' as ' + ([kind] + line.references).join(', ')"
