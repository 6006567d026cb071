# Certinia recognizes revenue from the records of a source object. Create the object RevenueLine__c in an org with multiple currencies,
# and map its fields in the recognition settings:
#
#   Amount__c (currency)       Total Revenue
#   Active__c (checkbox)       Active Field
#   StartDate__c, EndDate__c   Start Date, End Date
#   ffrrtemplate__c (lookup)   the recognition template
#   Key__c, Product__c         not mapped: a unique external id, and the SKU as text
#
# The ERP has booked the whole line as revenue. So each line becomes two records that add up to zero: one takes the deferred amount
# back on the day of the document, and one earns it over the service. Name the ERP's revenue and deferred revenue as the accounts of
# the settings. Syncline only stores the records: you run the recognition, and post its journals in the ERP.

extends: certinia

checks:
  template:
    call: find_template
    with: {}
    fix: Create a recognition template for RevenueLine__c, and write its name into the setting `template`.
  source object:
    call: query
    with: {query: "'SELECT Key__c, Product__c, Amount__c, CurrencyIsoCode, Active__c, StartDate__c, EndDate__c, ffrrtemplate__c FROM RevenueLine__c LIMIT 1'"}
    fix: Enable multiple currencies, and create the object RevenueLine__c with these fields.

operations:
  find_template:
    steps:
      found:
        call: query
        cache: 10m
        with: {query: "'SELECT Id, Name FROM ffrr__Template__c WHERE ffrr__RevRecType__c = \\'Equal Split\\' AND ffrr__CalculationType__c = \\'Days\\''"}
        expect:
          - that: "result.records.exists_one(one, one.Name == template())"
            else: "'Certinia needs exactly one template named ' + template() + ' that splits equally by days'"
    result: {id: "steps.found.records.filter(one, one.Name == template())[0].Id"}

  # Certinia cannot tell whether the ERP has posted the line, so none is missing.
  defer_revenue:
    expect: []                                        # `save_line` reads each amount back
    steps:
      template: {call: find_template, with: {}}
      names: {result: "input.lines.map(line, [default(line.share_of.id, input.reference), line.date, default(line.sku, ''), '' + line.net].join(' '))"}
      # Equal lines are numbered in their order.
      lines:
        result: >-
          input.lines.transformList(i, line, merge(line, {'amount': round(line.net * round(line.share, 12)),
          'key': sha256(steps.names[i]).substring(0, 32) + '-' + string(size(steps.names.transformList(j, name, j < i && name == steps.names[i], j)))}))
      saved:
        each: >-
          flatten(steps.lines.map(line, [merge(line, {'key': line.key + '-billed', 'amount': -line.amount, 'from': line.date, 'until': line.date}),
          merge(line, {'key': line.key + '-earned'})]))
        call: save_line
        with: {key: item.key, name: input.reference, sku?: item.sku, amount: item.amount, from: item.from, until: item.until, template: steps.template.id}
    result: {missing: 0}

  save_line:
    steps:
      written: {call: write_line, with: input}
      stored:
        call: query
        with: {query: "'SELECT Amount__c, CurrencyIsoCode FROM RevenueLine__c WHERE Key__c = \\'' + input.key + '\\''"}
        expect:
          - that: "result.records.exists_one(one, one.Amount__c == input.amount.amount && one.CurrencyIsoCode == input.amount.currency)"
            else: "'Certinia has not stored ' + input.amount + ' in the RevenueLine__c with the key ' + input.key"
    result: {}

  write_line:
    method: PATCH
    path: "/services/data/v62.0/sobjects/RevenueLine__c/Key__c/{input.key}"
    body:
      Name: "input.name.substring(0, 80)"
      Product__c?: input.sku
      Amount__c: input.amount.amount
      CurrencyIsoCode: input.amount.currency
      Active__c: true
      StartDate__c: input.from
      EndDate__c: input.until
      ffrrtemplate__c: input.template
    idempotency: natural
    outcomes:
      - {when: "status in [200, 201] && has(body.id)", is: ok, result: {}}
