# DKB's export since 2023. The columns and words are those of public importers' samples; no account was used.
bank: dkb
known_by: [Buchungsdatum, Status, Zahlungspflichtige*r, Verwendungszweck]
columns:
  date: Buchungsdatum
  value_date: Wertstellung
  amount: [Betrag (€), Betrag (EUR), Betrag]
  name: Zahlungspflichtige*r
  payee: Zahlungsempfänger*in
  party_account: IBAN
  text: Verwendungszweck
  reference: Kundenreferenz
  direction: Umsatztyp
  status: Status
currency: EUR
dates: day first
decimals: comma
directions: {credit: [Eingang], debit: [Ausgang]}
statuses: {booked: [Gebucht], pending: [Vorgemerkt]}
