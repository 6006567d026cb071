# The payouts of Shopify Payments.

functions:
  shopify_payout_amount:
    takes: {payout: shopify_payments_payout}
    returns: money
    is: "money(abs(dec(payout.net.amount)) * (payout.transactionType == 'WITHDRAWAL' ? -1 : 1), payout.net.currencyCode)"

  shopify_payout_fees:
    takes: {payout: shopify_payments_payout}
    returns: money
    let:
      names: "['chargesFee', 'refundsFee', 'adjustmentsFee', 'advanceFees', 'reservedFundsFee', 'retriedPayoutsFee']"
    is: "money(sum(names.map(name, dec(payout.summary[name].amount))), payout.net.currencyCode)"

  # What is neither a charge, a refund nor a fee: reserves, advances, and adjustments, among which Shopify counts disputes.
  shopify_payout_rest:
    takes: {payout: shopify_payments_payout}
    returns: money
    let:
      gross: "dec(payout.summary.chargesGross.amount) - abs(dec(payout.summary.refundsFeeGross.amount))"
    is: "shopify_payout_amount(payout) + shopify_payout_fees(payout) - money(gross, payout.net.currencyCode)"
