# Wise's statement of a balance as CSV. The columns and words are those of public importers' samples; no account was used.
bank: wise
known_by: [TransferWise ID, Date, Amount, Currency]
columns:
  id: TransferWise ID
  date: Date
  amount: Amount
  currency: Currency
  balance: Running Balance
  name: Payer Name
  payee: [Payee Name, Merchant]
  text: [Payment Reference, Description]
  type: Transaction Details Type
dates: day first
decimals: point
types: {transfer: [DEPOSIT], other: [CONVERSION, MONEY_ADDED, CARD]}
