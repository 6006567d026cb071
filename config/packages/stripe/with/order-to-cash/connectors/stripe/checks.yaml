# What `syncline connectors check stripe` asks the account. It cannot test the right to write.

extends: stripe

checks:
  rights of the key:
    each: "['payment_links', 'products', 'payment_intents', 'charges', 'refunds', 'payouts', 'balance_transactions', 'events']"
    call: list_objects
    with: {kind: item}
    fix: >-
      Under Developers, API keys, let the key write Payment Links, Products, Prices and Refunds, and read Payment Intents, Charges,
      Payouts, Events and the balance.

  automatic payouts:
    call: read_account
    expect: [{that: "result.payouts in ['daily', 'weekly', 'monthly']", else: "'payouts are not automatic'"}]
    fix: Choose an automatic schedule in the settings for payouts. For this check, a restricted key must be able to read the account.

  webhook:
    call: list_objects
    with: {kind: "'webhook_endpoints'"}
    expect:
      - that: >-
          result.items.exists(hook, hook.status == 'enabled' && hook.url.endsWith('/hooks/' + system_name()) && ('*' in hook.enabled_events
          || stripe_needed_events().all(event, event in hook.enabled_events)))
        else: "'no enabled endpoint that ends in /hooks/' + system_name() + ' gets all the events'"
    fix: >-
      Add one under Developers, Webhooks, with the events charge.succeeded, charge.captured, charge.dispute.*, refund.*, payout.paid and
      payout.failed. For this check, a restricted key must be able to read webhook endpoints.
