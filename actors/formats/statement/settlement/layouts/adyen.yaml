# Adyen's Settlement details report (docs.adyen.com, "Settlement details report" and its "Journal types"). No account was used.
settlement: adyen
columns:
  date: Creation Date
  id: [Psp Reference, Modification Reference]
  account: Merchant Account
  payout: Batch Number
  credit: Gross Credit (GC)
  debit: Gross Debit (GC)
  currency: Gross Currency
  net_credit: Net Credit (NC)
  net_debit: Net Debit (NC)
  net_currency: Net Currency
  fee: [Commission (NC), Markup (NC), Scheme Fees (NC), Interchange (NC)]
  text: Merchant Reference
  type: Type
types:
  charge: Settled
  refund: Refunded
  chargeback: [Chargeback, SecondChargeback, ChargebackReversed]
  fee: [Fee, MiscCosts, PaymentCost, InvoiceDeduction, AuthorisationSchemeFee]
  payout: MerchantPayout
  reserve: [DepositCorrection, ReserveAdjustment, Balancetransfer]
