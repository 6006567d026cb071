# PayPal's activity download in English or German. The columns and words are those of public importers' samples; no account was used.
# The same file can be a bank's, so this layout counts only once it is declared. A withdrawal does not say which rows it pays out.
settlement: paypal
columns:
  date: [Date, Datum]
  id: [Transaction ID, Transaktionscode]
  amount: [Gross, Brutto]
  net: [Net, Netto]
  net_currency: [Currency, Währung]
  text: [Invoice Number, Rechnungsnummer]
  type: [Balance Impact, Auswirkung auf Guthaben, Type, Typ]
  status: Status
statuses:
  booked: [Completed, Abgeschlossen]
  pending: [Pending, Unclaimed, Ausstehend, Offen]
  failed: [Denied, Canceled, Cancelled, Failed, Storniert, Abgelehnt, Fehlgeschlagen]
types:
  charge: [Payment, General Payment, Mobile Payment, Website Payment, Express Checkout Payment, Subscription Payment, Payment Received,
           PreApproved Payment Bill User Payment, Zahlung, Zahlung erhalten, Allgemeine Zahlung, Handyzahlung, Website-Zahlung,
           PayPal Express-Zahlung, Abonnementzahlung, Zahlung im Einzugsverfahren mit Zahlungsrechnung]
  refund: [Payment Refund, Rückzahlung]
  chargeback: [Payment Reversal, Chargeback, Rückbuchung]
  fee: [Chargeback Fee, Dispute Fee]
  payout: [General Withdrawal, User Initiated Withdrawal, Allgemeine Abbuchung]
  reserve: [Reserve Hold, Reserve Release, Payment Hold, Payment Release]
  none: [Memo, Shopping Cart Item]
