# Our bank account: lines of its statement, as the bank tells them or as rows of a file (`syncline batch statement.csv --source bank`).
# Money that comes in is a payment; the numbers of invoices (INV70065) are found in its text. What the payment provider pays out names the
# payout in the last word of its text. Money that goes out is a withdrawal. A transfer of ours that comes back (`reversal`) pays no invoice.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: bank
title: Bank account
owner: {team: treasury, escalate: "#treasury"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
preset: standard-webhooks
# A node that has no secret for it starts all the same.
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_BANK_SECRET"}
intake: 256 MiB
batch: {message: statement.line, id: "cell_id(default(body.id, ''))"}      # columns: id, date, amount, currency, name, text, reversal

messages:
  transaction.booked:
    version: "default(body.schema_version, 1)"
    schemas: {"1": bank/transaction.booked.v1.json}
    require:
      "`data.date` must be a day, written as 2027-01-31": "is_plain_day(body.data.date)"
    send:
      - event: payment.received
        to: {process: payment, key: "cell_id(body.data.id)"}
        when: "dec(body.data.amount) > 0 && !is_provider(default(body.data.name, ''))"
        time: "body.timestamp"
        map:
          channel: "'transfer'"
          payer: "default(body.data.name, 'unknown')"
          reference: "default(body.data.text, '')"
          currency: "body.data.currency"
          amount: "dec(body.data.amount)"
          date: "body.data.date"
          invoices: "default(body.data.reversal, false) ? [] : invoice_numbers(default(body.data.text, ''))"
      - event: payout.received
        to: {process: payout, key: "payout_key(default(body.data.text, ''))"}
        when: "is_provider(default(body.data.name, ''))"
        time: "body.timestamp"
        map: {line: "cell_id(body.data.id)", amount: "dec(body.data.amount)", currency: "body.data.currency", date: "body.data.date"}
      - event: withdrawal.booked
        to: {process: withdrawal, key: "cell_id(body.data.id)"}
        when: "dec(body.data.amount) < 0 && !is_provider(default(body.data.name, ''))"
        time: "body.timestamp"
        map:
          payee: "default(body.data.name, 'unknown')"
          reference: "default(body.data.text, '')"
          currency: "body.data.currency"
          amount: "-dec(body.data.amount)"
          date: "body.data.date"
          reversal: "default(body.data.reversal, false)"
          invoices: "invoice_numbers(default(body.data.text, ''))"

  statement.line:
    schemas: {"1": bank/statement.line.v1.json}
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
      - event: payment.received
        to: {process: payment, key: "cell_id(body.id)"}
        when: "signed_amount(body.amount, coalesce(body['Soll/Haben'], body['Debit/Credit'], '')) > 0 && !is_provider(default(body.name, ''))"
        time: "cell_day(body.date)"
        map:
          channel: "'transfer'"
          payer: "default(body.name, 'unknown')"
          reference: "default(body.text, '')"
          currency: "body.currency"
          amount: "signed_amount(body.amount, coalesce(body['Soll/Haben'], body['Debit/Credit'], ''))"
          date: "cell_day(body.date)"
          invoices: "cell_is_true(default(body.reversal, '')) ? [] : invoice_numbers(default(body.text, ''))"
      - event: payout.received
        to: {process: payout, key: "payout_key(default(body.text, ''))"}
        when: "is_provider(default(body.name, ''))"
        time: "cell_day(body.date)"
        map: {line: "cell_id(body.id)", amount: "signed_amount(body.amount, coalesce(body['Soll/Haben'], body['Debit/Credit'], ''))", currency: "body.currency", date: "cell_day(body.date)"}
      - event: withdrawal.booked
        to: {process: withdrawal, key: "cell_id(body.id)"}
        when: "signed_amount(body.amount, coalesce(body['Soll/Haben'], body['Debit/Credit'], '')) < 0 && !is_provider(default(body.name, ''))"
        time: "cell_day(body.date)"
        map:
          payee: "default(body.name, 'unknown')"
          reference: "default(body.text, '')"
          currency: "body.currency"
          amount: "-signed_amount(body.amount, coalesce(body['Soll/Haben'], body['Debit/Credit'], ''))"
          date: "cell_day(body.date)"
          reversal: "cell_is_true(default(body.reversal, ''))"
          invoices: "invoice_numbers(default(body.text, ''))"
