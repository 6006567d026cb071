# Reads the payouts and disputes of Shopify Payments, if the setting `book_payouts` is on.
#
# Validated against Shopify's GraphQL schema 2026-10 (tests/systems/described/test_shopify.py).
# Not checked: a real shop, and the syntax of the search. The schema does not give the signs in a payout's summary, so a payout is booked
# only if its charges, less its refunds and all fees, are its amount.

extends: shopify

operations:
  list_payouts:
    steps:
      page:
        when: book_payouts()
        call: query
        with:
          query: >-
            'query($search: String!, $after: String) { shopifyPaymentsAccount { payouts(first: 50, query: $search, after: $after) {
            pageInfo { hasNextPage endCursor } nodes { legacyResourceId issuedAt status transactionType net { amount currencyCode } summary {
            chargesGross { amount } refundsFeeGross { amount } chargesFee { amount } refundsFee { amount } adjustmentsFee { amount }
            advanceFees { amount } reservedFundsFee { amount } retriedPayoutsFee { amount } } } } } }'
          variables:
            search: "\"issued_at:>='\" + format_time(timestamp(input.cursor.since), '%Y-%m-%dT%H:%M:%SZ') + \"'\""
            after: "default(input.cursor.after, null)"
        expect: [{that: "result.shopifyPaymentsAccount != null", else: "'the shop does not use Shopify Payments: turn the setting book_payouts off'"}]
        result: result.shopifyPaymentsAccount.payouts
    result: {items: "default(steps.page.nodes, [])", more: "default(steps.page.pageInfo.hasNextPage, false)", next: "default(steps.page.pageInfo.endCursor, null)"}

  list_disputes:
    steps:
      page:
        when: book_payouts()
        call: query
        with:
          query: >-
            'query($search: String!, $after: String) { shopifyPaymentsAccount { disputes(first: 50, query: $search, after: $after) {
            pageInfo { hasNextPage endCursor } nodes { legacyResourceId initiatedAt status type amount { amount currencyCode }
            reasonDetails { reason } order { legacyResourceId } } } } }'
          variables:
            search: "\"initiated_at:>='\" + format_time(timestamp(input.cursor.since), '%Y-%m-%dT%H:%M:%SZ') + \"'\""
            after: "default(input.cursor.after, null)"
        expect: [{that: "result.shopifyPaymentsAccount != null", else: "'the shop does not use Shopify Payments: turn the setting book_payouts off'"}]
        result: result.shopifyPaymentsAccount.disputes
    result: {items: "default(steps.page.nodes, [])", more: "default(steps.page.pageInfo.hasNextPage, false)", next: "default(steps.page.pageInfo.endCursor, null)"}
