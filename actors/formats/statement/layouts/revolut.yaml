# Revolut Business, "Transaction statement" as CSV. The columns and words are those of public importers' samples; no account was used.
bank: revolut
known_by: [Date started (UTC), Date completed (UTC), ID, State, Amount]
columns:
  id: ID
  date: [Date completed (UTC), Date started (UTC)]
  amount: Amount
  net: Total amount
  fee: Fee
  currency: [Payment currency, Currency]
  balance: Balance
  account: Account
  name: [Sender name, Payer]
  payee: Beneficiary name
  party_account: [Sender account, Beneficiary IBAN, Beneficiary account number]
  text: [Reference, Description]
  status: State
  type: Type
name_in_text: '(?:Payment|Money added|Transfer) from (.+)$'
decimals: point
statuses: {booked: [COMPLETED], pending: [PENDING, CREATED], failed: [REVERTED, DECLINED, FAILED]}
types: {transfer: [TRANSFER, TOPUP], return: [REFUND], other: [CARD_PAYMENT, CARD_REFUND, CARD_CREDIT, EXCHANGE, FEE, ATM, TAX, INTEREST]}
