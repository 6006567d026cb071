# What the CRM should have of a subscription.

functions:
  # It has no last day until it is cancelled, so a late renewal leaves no gap.
  to_entitlement:
    takes: {facts: subscription_facts}
    returns: map
    is:
      level: "facts.items.map(one, string(one.quantity) + ' x ' + one.sku).join(', ')"
      state: facts.state
      from: "date(facts.starts_at, service_zone(facts))"
      until: "has(facts.ends_at) ? date(timestamp(facts.ends_at) - duration('1s'), service_zone(facts)) : null"

  # The next period at today's prices and quantities, before discounts and without what depends on use.
  to_forecast:
    takes: {facts: subscription_facts}
    returns: map
    let:
      is_ending: "facts.state == 'ended' || has(facts.ends_at) && timestamp(facts.ends_at) <= timestamp(facts.renews_at)"
      amounts: "facts.items.map(one, !is_ending && has(one.price), round(one.price * one.quantity))"
    is:
      amount: "sum([money(0, facts.currency)] + amounts)"
      renews_on: "date(facts.renews_at, service_zone(facts))"
