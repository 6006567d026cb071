# The bank statement as a CSV file: `syncline batch statement.csv --source bank`. Its columns:
#
#   id         the bank's reference of the line, which is the same in every download
#   date       2027-01-31
#   amount     1250.00, with a minus if the money leaves the account, unless a column `Soll/Haben` or `Debit/Credit` says so
#   currency   EUR
#   name, text, reversal (true or false)   may be empty or left out
#
# Money that comes in is a payment. Money that leaves counts only if it is a reversal or reads like one. Do not import the same account
# through camt or mt940 too: their lines have other ids, so each would be a second payment.

source: bank
title: Bank statements (CSV)
owner: {team: treasury, escalate: "#treasury"}
class: {latency: batch, criticality: normal, failure_tolerance: 1d}
batch: {message: line, id: "cell_id(default(body.id, ''))"}

messages:
  line:
    require:
      the column `id` must have the bank's own id of the line; if the export has none, import the statement as camt or MT940: >-
        is_own_id(default(body.id, ''))
      the column `id` must not be a number that a spreadsheet has rounded or given decimals, such as 2.02612E+15 or 900.0: "!is_rounded_id(body.id)"
      the column `date` must be a day, written as 2027-01-31 or 31.01.2027: "is_plain_day(cell_day(default(body.date, '')))"
      the column `currency` must be a code such as EUR: "default(body.currency, '').matches('^[A-Z]{3}$') && decimals(body.currency) >= 0"
      the column `amount` must have its sign in front, as in -250,00: "!has_other_sign(default(body.amount, ''))"
      the column `amount` must be written as 1250.00 or 1250,00, so that no separator of thousands is taken for decimals: >-
        is_plain_amount(default(body.amount, ''), body.currency)
      the column `Soll/Haben` or `Debit/Credit` must say S, H, D, C, debit or credit, and a credit has no minus: >-
        is_plain_mark(coalesce(body['Soll/Haben'], body['Debit/Credit'], ''), body.amount)
      a column that marks debits must be named `Soll/Haben` or `Debit/Credit`: >-
        signed_amount(body.amount, coalesce(body['Soll/Haben'], body['Debit/Credit'], '')) <= 0
        || !has_other_debit_mark(body, coalesce(body['Soll/Haben'], body['Debit/Credit'], ''))
      the column `Soll/Haben` or `Debit/Credit` must not be empty beside an amount without a minus: >-
        cell_text(coalesce(body['Soll/Haben'], body['Debit/Credit'], '')) != '' || cell_amount(body.amount) <= 0
        || !default(headers['x-columns'], '').split(',').exists(name, name in ['Soll/Haben', 'Debit/Credit'])
      no column may say that the line is pending; import it when the bank has booked it: "!other_cells(body).exists(text, reads_like_pending(text))"
      the column `reversal` must be true, false or empty: "cell_text(default(body.reversal, '')).lower() in ['true', 'false', '']"
    send:
      - each: >-
          [{'amount': money(signed_amount(body.amount, coalesce(body['Soll/Haben'], body['Debit/Credit'], '')), body.currency),
            'name': string(default(body.name, '')), 'text': string(default(body.text, '')), 'reversal': cell_is_true(default(body.reversal, ''))}]
        as: line
        where: "line.amount > 0 || (line.amount < 0 && (line.reversal || reads_like_return(line.text)))"
        send:
          - event: payment.received
            to: {process: payment, key: "to_key(cell_id(body.id))"}
            map:
              channel: "'transfer'"
              payer: "default(or_null(line.name), 'unknown')"
              text: line.text
              date: cell_day(body.date)
              amount: line.amount
              invoices: "line.amount > 0 && line.reversal ? [] : invoice_numbers(line.text)"    # a transfer of ours that comes back pays none
              payout: is_provider(line.name)
