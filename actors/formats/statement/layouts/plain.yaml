# Syncline's own columns, for a list that somebody writes or renames. A row's `id` is the key of its payment.
bank: plain
known_by: [date, amount, currency]
columns:
  id: id
  date: date
  amount: amount
  currency: currency
  name: name
  text: text
  account: account
  party_account: payer_account
  direction: [Soll/Haben, Debit/Credit]
  status: [State, Status]
  type: reversal
directions: {credit: [H, Haben, C, CR, credit, CRDT, Bij], debit: [S, Soll, D, DR, debit, DBIT, Af]}
statuses:
  booked: [completed, booked, BOOK, posted, gebucht, Umsatz gebucht, abgeschlossen]
  pending: [pending, PDNG, vorgemerkt, Umsatz vorgemerkt, ausstehend]
  failed: [reverted, declined, failed, cancelled, canceled, storniert, abgelehnt]
types: {transfer: ["false"], return: ["true"]}
