# The CRM in which support looks up what a customer is entitled to, and sales what will be renewed.

role: success

operations:
  save_entitlement:
    input: {id: text, account: text, level: text, state: text, from: date, until?: date}
    returns: {}

  save_forecast:
    input: {id: text, account: text, amount: money, renews_on: date}
    returns: {}
