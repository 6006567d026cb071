# Chase's activity of a checking account. The columns and words are those of public importers' samples; no account was used.
bank: chase
known_by: [Details, Posting Date, Description, Amount, Type]
columns:
  date: Posting Date
  amount: Amount
  balance: Balance
  text: Description
  type: Type
name_in_text: '(?:ORIG CO NAME:|B/O: |Zelle payment from )(.+?) *(?:ORIG ID:|CO ENTRY|REF:| [A-Za-z]*[0-9]|$)'
currency: USD
dates: month first
decimals: point
types:
  transfer: [ACH_CREDIT, WIRE_INCOMING, CHECK_DEPOSIT, DEPOSIT, QUICKPAY_CREDIT, PARTNERFI_TO_CHASE]
  return: [DEPOSIT_RETURN]
  other: [ACCT_XFER, FEE_TRANSACTION, DEBIT_CARD, ATM, REFUND_TRANSACTION]
