# PayPal's activity download in English. The columns and words are those of public importers' samples; no account was used.
# The order of day and month depends on the account's country, so it is found in the file, or must be declared.
bank: paypal
known_by: [Date, Name, Type, Status, Currency, Gross, Fee, Net]
columns:
  id: Transaction ID
  date: Date
  amount: Gross
  net: Net
  currency: Currency
  balance: Balance
  name: Name
  text: [Invoice Number, Subject, Note, Item Title]
  direction: Balance Impact
  status: Status
  type: Type
directions: {credit: [Credit], debit: [Debit], none: [Memo]}
statuses: {booked: [Completed], pending: [Pending, Unclaimed], failed: [Denied, Canceled, Cancelled, Failed]}
types:
  transfer: [Payment, General Payment, Mobile Payment, Website Payment, Express Checkout Payment, Subscription Payment, Payment Received,
             PreApproved Payment Bill User Payment, Mass Pay Payment]
  return: [Payment Reversal, Chargeback]
  other: [General Withdrawal, User Initiated Withdrawal, General Currency Conversion, Bank Deposit to PP Account, General Credit Card Deposit]
