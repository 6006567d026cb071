# Mollie's export of a settlement, in English or Dutch. The columns and words are those of public importers' samples; no account was used.
# It has no row for the payout, which is the sum of the rows with its reference.
settlement: mollie
columns:
  date: [Date, Datum]
  id: ID
  payout: [Settlement reference, Uitbetalingsreferentie]
  amount: [Amount, Bedrag]
  currency: [Currency, Valuta]
  net: [Settlement amount, Uitbetalingsbedrag]
  net_currency: [Settlement currency, Uitbetalingsvaluta]
  text: [Description, Omschrijving]
  type: [ID, Payment method, Betaalmethode, Description, Omschrijving]
types:
  charge: [tr_*, cpt_*]
  refund: re_*
  chargeback: chb_*
  fee: [Withheld fees*, Invoice Compensation*]
  reserve: rollingreserve
