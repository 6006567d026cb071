# Turns a deal of HubSpot into the report of an order. The properties are HubSpot's default ones (knowledge.hubspot.com/properties).

functions:
  hubspot_associated_types:
    returns: [{type: text, properties: [text]}]
    let:
      of_lines: "distinct(['name', 'hs_sku', 'quantity', 'price', 'amount', 'recurringbillingfrequency', 'hs_position_on_quote'] + line_fields())"
      of_companies: "['name', 'address', 'address2', 'city', 'state', 'zip', 'country'] + (bill_parent() ? ['hs_parent_company_id'] : [])"
      of_contacts: "['firstname', 'lastname', 'email', 'address', 'city', 'state', 'zip', 'country']"
    is: "[{'type': 'line_items', 'properties': of_lines}, {'type': 'companies', 'properties': of_companies}, {'type': 'contacts', 'properties': of_contacts}]"

  hubspot_batches:
    takes: {ids: [text]}
    returns: [[text]]
    is: "index_by(ids.transformList(i, id, {'batch': int(i / 100), 'id': id}), 'batch').transformList(batch, some, some.map(one, one.id))"

  hubspot_deal:
    takes: {record: hubspot_object, stages: {won: [text], lost: [text]}}
    returns: hubspot_deal
    let:
      stage: "default(record.properties.dealstage, null)"
    is:
      id: record.id
      changed_at: record.updatedAt
      properties: record.properties
      outcome: "stage in stages.won ? 'won' : stage in stages.lost ? 'lost' : 'open'"
      wins: "default(record.propertiesWithHistory.dealstage, []).map(one, one.value in stages.won, string(timestamp(one.timestamp)))"

  hubspot_first_win:
    takes: {deal: hubspot_deal}
    returns: time
    is: "math.least(deal.wins.map(at, timestamp(at)))"

  # A won deal without a history is passed on, so that a person sees it. One from before the go-live counts once it is lost.
  hubspot_is_booked:
    takes: {deal: hubspot_deal}
    returns: bool
    is: "size(deal.wins) == 0 ? deal.outcome == 'won' : deal.outcome == 'lost' || hubspot_first_win(deal) >= timestamp('1999-12-31T00:00:00Z')"

  hubspot_is_imported:
    takes: {deal: hubspot_deal}
    returns: bool
    is: >-
      deal.outcome == 'won' && hubspot_text(deal.properties, 'closedate') != null
      && timestamp(deal.properties.closedate) < timestamp('1999-12-31T00:00:00Z') - duration('1d')

  hubspot_text:
    takes: {properties?: map, name: text}
    returns?: text
    is: "or_null(default(properties[name], null))"

  # The primary company (association type 5), else the first; null without any.
  hubspot_company:
    takes: {deal: hubspot_deal}
    returns?: hubspot_link
    is: >-
      coalesce(deal.companies.filter(one, one.types.exists(kind, kind.category == 'HUBSPOT_DEFINED' && kind.typeId == 5))[0], deal.companies[0], null)

  # The contact with a label such as "Billing contact", else the oldest one that has an address for mail, else any.
  hubspot_contact:
    takes: {deal: hubspot_deal}
    returns?: hubspot_link
    let:
      mailed: "deal.contacts.filter(one, hubspot_text(one.properties, 'email') != null)"
      billing: "mailed.filter(one, one.types.exists(kind, default(kind.label, '').lower().contains('billing')))"
      some: "size(billing) > 0 ? billing : size(mailed) > 0 ? mailed : deal.contacts"
    is: "size(some) == 0 ? null : cel.bind(oldest, math.least(some.map(one, dec(one.id))), some.filter(one, dec(one.id) == oldest)[0])"

  hubspot_buyer:
    takes: {deal: hubspot_deal}
    returns?: hubspot_link
    is: "coalesce(deal.parent, hubspot_company(deal), hubspot_contact(deal), null)"

  hubspot_parent_id:
    takes: {deal: hubspot_deal}
    returns?: text
    is: "hubspot_text(default(hubspot_company(deal).properties, {}), 'hs_parent_company_id')"

  hubspot_address:
    takes: {properties: map}
    returns?: address
    let:
      address:
        street: "hubspot_text(properties, 'address')"
        street2: "hubspot_text(properties, 'address2')"
        city: "hubspot_text(properties, 'city')"
        region: "hubspot_text(properties, 'state')"
        postal_code: "hubspot_text(properties, 'zip')"
        country: hubspot_country(properties)
    is: "['address', 'city', 'zip', 'country'].all(name, hubspot_text(properties, name) == null) ? null : address"

  # A country is free text. Returns its code; null if there is none, and the text if it is not known.
  hubspot_country:
    takes: {properties: map}
    returns?: text
    let:
      name: "hubspot_text(properties, 'country')"
    is: "name == null ? null : default(lookup('hubspot_countries', name.lower(), 'code'), name.upper())"

  hubspot_customer:
    takes: {deal: hubspot_deal}
    returns: party
    let:
      buyer: hubspot_buyer(deal).properties
      email: "hubspot_text(default(hubspot_contact(deal).properties, {}), 'email')"
    is:
      id: "(size(deal.companies) > 0 ? 'company-' : 'contact-') + hubspot_buyer(deal).id"
      email: email
      company: "size(deal.companies) > 0"
      name: "coalesce(hubspot_text(buyer, 'name'), or_null(default(buyer.firstname, '') + ' ' + default(buyer.lastname, '')), email)"
      address: hubspot_address(buyer)

  # `amount` is the net price: after the line's discount, and without tax.
  hubspot_line:
    takes: {line: map, currency: text}
    returns: line
    let:
      net: "round(price(dec(line.amount), currency))"
      discount: "round(price(dec(default(hubspot_text(line, 'price'), 0)) * dec(line.quantity), currency)) - net"
    is:
      sku: "hubspot_text(line, 'hs_sku')"
      description: line.name
      quantity: dec(line.quantity)
      unit_price: "unit_price(net, dec(line.quantity))"
      discount: "discount > 0 ? discount : null"
      net: net
      extra: line_extra(line)

  # HubSpot lists line items in no fixed order, and a report with another order of lines would look like an edit.
  hubspot_sort:
    takes: {lines: [hubspot_link]}
    returns: list
    is: >-
      index_by(lines.map(line, merge(line, {'place': pad(default(hubspot_text(line.properties, 'hs_position_on_quote'), '0'), 6, '0') + pad(line.id, 20,
        '0')})), 'place')
      .transformList(place, some, some[0].properties)

  hubspot_report:
    takes: {deal: hubspot_deal}
    returns: order_report
    let:
      currency: "default(hubspot_text(deal.properties, 'deal_currency_code'), deal.account.currency)"
      total: "round(price(dec(deal.properties.amount), currency))"
      is_old: "hubspot_first_win(deal) < timestamp('1999-12-31T00:00:00Z')"
    is:
      since?: "is_old ? '1999-12-31T00:00:00Z' : null"
      shipped?: "is_old ? true : null"
      shipped_on?: "is_old ? {'date': date(hubspot_first_win(deal), deal.account.timezone), 'at': string(hubspot_first_win(deal))} : null"
      order:
        number: deal.id
        date: "date(hubspot_first_win(deal), deal.account.timezone)"
        customer: hubspot_customer(deal)
        ship_to?: >-
          !has(deal.parent) || hubspot_address(hubspot_company(deal).properties) == null ? null
          : merge(hubspot_address(hubspot_company(deal).properties), {'name': hubspot_company(deal).properties.name})
        total: total
        extra: order_extra(deal.properties)
        lines: >-
          size(deal.lines) == 0 ? [{'description': deal.properties.dealname, 'quantity': 1, 'unit_price': unit_price(total, 1), 'net': total}]
          : hubspot_sort(deal.lines).map(line, dec(line.quantity) != 0, hubspot_line(line, currency))
      changed_at: string(timestamp(deal.changed_at))
      deal: "true"
      cancelled: "deal.outcome == 'lost'"
