# Turns an opportunity of Salesforce into the report of an order.

functions:
  salesforce_quote:
    takes: {text: text}
    returns: text
    is: >-
      "'" + text.replace('\\', '\\\\').replace("'", "\\'") + "'"

  # Syncline's own fields and the user's, each only once.
  salesforce_select:
    takes: {own: [text], more: [text]}
    returns: text
    is: "(own + distinct(more).filter(name, !own.exists(known, known.lower() == name.lower()))).join(', ')"
    examples:
      - {own: [Id, Name], more: [name, Centre__c], is: "Id, Name, Centre__c"}

  salesforce_query:
    takes: {cursor: {since: text, after?: text}, won_stages: [text], multiple_currencies: bool}
    returns: text
    let:
      parts: "['Street', 'City', 'State', 'PostalCode', 'Country']"
      parent: "bill_parent() ? ['Account.ParentId', 'Account.Parent.Name'] + parts.map(part, 'Account.Parent.Billing' + part) : []"
      fields: >-
        ['Id', 'Name', 'Amount', 'CloseDate', 'IsWon', 'IsClosed', 'SystemModstamp'] + (multiple_currencies ? ['CurrencyIsoCode']
        : []) + ['AccountId', 'Account.Name'] + flatten(['Billing', 'Shipping'].map(kind, parts.map(part, 'Account.' + kind + part))) + parent
      lines: >-
        ', (SELECT ' + salesforce_select(['Product2.Name', 'ProductCode', 'Quantity', 'UnitPrice', 'TotalPrice'], line_fields())
        + ' FROM OpportunityLineItems ORDER BY SortOrder, Id)'
      contact: "', (SELECT Contact.Email FROM OpportunityContactRoles ORDER BY IsPrimary DESC, Id LIMIT 1)'"
      won: >-
        ', (SELECT CreatedDate FROM OpportunityHistories WHERE StageName IN (' + won_stages.map(name, salesforce_quote(name)).join(', ')
        + ') ORDER BY CreatedDate LIMIT 1)'
    is: >-
      'SELECT ' + salesforce_select(fields, order_fields()) + lines + contact + won + ' FROM Opportunity WHERE SystemModstamp >= '
      + format_time(timestamp(cursor.since), '%Y-%m-%dT%H:%M:%SZ') + (default(cursor.after, '') == '' ? ''
      : ' AND Id > ' + salesforce_quote(cursor.after)) + ' ORDER BY Id LIMIT 25'

  salesforce_time:
    takes: {text: text}
    returns: time
    is: "timestamp(text.replace('+0000', 'Z'))"

  salesforce_first_win:
    takes: {opportunity: map}
    returns?: text
    is: "default(opportunity.OpportunityHistories.records[0].CreatedDate, null)"

  # A won opportunity without a history is passed on, so that a person sees it. One from before the go-live counts once it is lost.
  salesforce_is_booked:
    takes: {opportunity: salesforce_row}
    returns: bool
    let:
      won_at: salesforce_first_win(opportunity)
    is: "won_at == null ? opportunity.IsWon : opportunity.IsClosed && !opportunity.IsWon || salesforce_time(won_at) >= timestamp('1999-12-31T00:00:00Z')"

  salesforce_is_imported:
    takes: {opportunity: map}
    returns: bool
    is: "opportunity.IsWon && timestamp(opportunity.CloseDate) < timestamp('1999-12-31T00:00:00Z') - duration('1d')"

  # A country is free text, or the name from a picklist. Returns its code; null if there is none, and the text if it is not known.
  salesforce_country:
    takes: {name?: text}
    returns?: text
    is: "or_null(name) == null ? null : default(lookup('salesforce_countries', name.trim().lower(), 'code'), name.trim().upper())"

  salesforce_address:
    takes: {account: salesforce_row, kind: text}
    returns?: address
    let:
      street: "regex.extractAll(default(account[kind + 'Street'], ''), '[^\\\\r\\\\n]+')"
      address:
        name: account.Name
        street: "or_null(default(street[0], null))"
        street2: "or_null(street.transformList(i, line, i > 0, line).join(', '))"
        city: "or_null(account[kind + 'City'])"
        region: "or_null(account[kind + 'State'])"
        postal_code: "or_null(account[kind + 'PostalCode'])"
        country: "salesforce_country(account[kind + 'Country'])"
    is: "['Street', 'City', 'PostalCode', 'Country'].all(part, or_null(account[kind + part]) == null) ? null : address"

  # `UnitPrice` is before the line's discount, and `TotalPrice` after it (help article 000384983).
  salesforce_line:
    takes: {line: salesforce_row, currency: text}
    returns: line
    let:
      net: "round(price(line.TotalPrice, currency))"
      discount: "round(price(line.UnitPrice * line.Quantity, currency)) - net"
    is:
      sku: or_null(line.ProductCode)
      description: line.Product2.Name
      quantity: line.Quantity
      unit_price: "unit_price(net, line.Quantity)"
      discount: "discount > 0 ? discount : null"
      net: net
      extra: line_extra(line)

  salesforce_report:
    takes: {opportunity: map}
    returns: order_report
    let:
      currency: "opportunity.organization.multiple_currencies ? opportunity.CurrencyIsoCode : opportunity.organization.currency"
      total: "round(price(opportunity.Amount, currency))"
      lines: opportunity.OpportunityLineItems.records
      payer: "default(opportunity.Account.Parent, opportunity.Account)"
      won_at: salesforce_time(salesforce_first_win(opportunity))
      is_old: "won_at < timestamp('1999-12-31T00:00:00Z')"
    is:
      since?: "is_old ? '1999-12-31T00:00:00Z' : null"
      shipped?: "is_old ? true : null"
      shipped_on?: "is_old ? {'date': date(won_at, opportunity.organization.timezone), 'at': string(won_at)} : null"
      order:
        number: opportunity.Id
        date: "date(won_at, opportunity.organization.timezone)"
        total: total
        extra: order_extra(opportunity)
        customer:
          id: "default(opportunity.Account.ParentId, opportunity.AccountId)"
          name: payer.Name
          company: true
          address: "salesforce_address(payer, 'Billing')"
          email: "or_null(default(opportunity.OpportunityContactRoles.records[0].Contact.Email, null))"
        ship_to: "coalesce(salesforce_address(opportunity.Account, 'Shipping'), payer == opportunity.Account ? null : salesforce_address(opportunity.Account, 'Billing'), null)"
        lines: >-
          size(lines) == 0 ? [{'description': opportunity.Name, 'quantity': 1, 'unit_price': unit_price(total, 1), 'net': total}]
          : lines.map(line, salesforce_line(line, currency))
      changed_at: string(salesforce_time(opportunity.SystemModstamp))
      deal: "true"
      cancelled: "opportunity.IsClosed && !opportunity.IsWon"
