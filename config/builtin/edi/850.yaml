# Purchase order (X12 850). To change it, copy it to `edi/850.yaml` of your integration; for one partner, to `edi/acme/850.yaml`.
# Segments and their order: version 004010 in https://github.com/bots-edi/bots-grammars.
# Codes of prices and charges: elements 639 and 331 of X12, from public copies of its code lists.
# Bases of percentages: https://www.stedi.com/edi/x12/element/378.
# The amount of SAC takes precedence over its percentage and rate, and DO marks a base: https://www.stedi.com/edi/x12/segment/SAC.

x12: 850
title: Purchase order
version: "004010"
group: PO
unread: hold
ignore:
  contacts: [PER]
  packing, weights, marks and transport; freight that is billed stands in SAC: [FOB, MAN, MEA, PKG, PWK, TD1, TD3, TD4, PO4.2-13, PO4.15-18, CTT.3-7]
  conditions of sale and payment that change no amount: [CSH, CTB, DIS, INC, IT8, LDT, TAX, ITD.9-11, ITD.14-15]
  accounting and industry codes: [FA1, FA2, LM, LQ, SI, TC2]
  further quantities and numbers of a product; those that count stand in PO1: [IT3, LIN, QTY, PO1.12-25, SLN.2, SLN.11-28]
  details of addresses, references, times and texts:
    [NX2, N1.5-6, N4.5-7, REF.4, N9.4-7, MSG.2-3, DTM.4, PID.1-3, PID.6-9, SAC.14, SAC.16, TXI.4-6, TXI.9-10]
  kinds of contract, and details of routes and schedules: [PCT, BEG.7-12, TD5.1-2, TD5.6-15, SCH.3-4, SCH.8-12, SDQ.23]

segments:
  - segment: BEG                 # purpose: 00 original, 01 cancellation, 05 replacement, 07 duplicate
    required: true
    elements: {1: purpose required, 2: kind, 3: number required, 4: release, 5: date date required, 6: contract}
  - {segment: CUR, elements: {1: currency_of, 2: currency, 3: exchange_rate number}}
  - {segment: REF, as: references, max: 1000, elements: {1: kind required, 2: value, 3: description}}
  - CTP
  - segment: SAC                 # kind: A allowance, C charge, N neither
    as: charges
    max: 25
    elements:
      {1: kind required, 2: code, 3: agency, 4: agency_code, 5: amount n2, 6: percent_of, 7: percent number, 8: rate number, 9: unit,
       10: quantity number, 12: handling, 13: reference, 15: description}
    compute:                     # only what is off the invoice (02) or paid by the customer (06) changes the total
      _sign: >-                  # H850 is a tax, which is no part of a net amount
        item.kind == 'N' || default(item.code, '') == 'H850' || default(item.handling, '02') in ['01', '03', '04', '05', '15'] ? 0
        : item.kind == 'A' ? -1 : 1
      _given: >-                 # a quantity in DO is the amount that a percentage applies to
        has(item.amount) ? item.amount : !has(item.quantity) ? null : has(item.rate) ? item.rate * item.quantity
        : has(item.percent) && default(item.unit, '') == 'DO' ? item.percent * item.quantity / 100 : null
      _fixed: "item._sign * (item.kind == 'A' ? abs(default(item._given, 0)) : default(item._given, 0))"
      _rate: "has(item._given) ? 0 : item._sign * abs(default(item.rate, 0))"
      _percent: "has(item._given) || has(item.rate) ? 0 : item._sign * abs(default(item.percent, 0))"
    must:
      it must be clear whether it changes the total: "item._sign == 0 || (item.kind in ['A', 'C'] && default(item.handling, '02') in ['02', '06'])"
  - segment: ITD
    as: terms
    max: 5
    elements:
      {1: kind, 2: basis, 3: discount_percent number, 4: discount_until date, 5: discount_days number, 6: due_on date, 7: net_days number,
       8: discount_amount n2, 12: description, 13: day_of_month number}
  - {segment: DTM, as: dates, max: 10, elements: {1: kind required, 2: date date, 3: time time, 5: period_kind, 6: period}}
  - {segment: PID, as: descriptions, max: 1000, elements: {4: code, 5: text}}
  - {segment: TD5, as: routes, max: 12, elements: {3: carrier, 4: method, 5: route}}
  - segment: TXI                 # relation: A added to the total, I included in the prices, O for information
    as: taxes
    max: 10
    elements: {1: kind required, 2: amount number, 3: percent number, 7: relation, 8: base number}
    compute: {_added: "default(item.relation, 'A') == 'A' ? default(item.amount, 0) : 0"}
  - {segment: AMT, as: amounts, max: 100, elements: {1: kind, 2: amount number}}
  - loop: notes
    max: 1000
    segments:
      - {segment: N9, elements: {1: kind, 2: value, 3: text}}
      - {segment: DTM, ignore: the date of a note}
      - {segment: MSG, as: lines, max: 1000, elements: {1: text required}}
      - {segment: MTX, as: texts, max: 1000, elements: {1: kind, 2: text, 3: text_2}}    # from version 005010
  - loop: parties                # BY buyer, ST ship to, BT bill to, SU supplier
    max: 200
    segments:
      - {segment: N1, elements: {1: role required, 2: name, 3: code_kind, 4: code}}
      - {segment: N2, elements: {1: name_2, 2: name_3}}
      - {segment: N3, elements: {1: street, 2: street_2}}
      - {segment: N3, elements: {1: street_3, 2: street_4}}
      - {segment: N4, elements: {1: city, 2: state, 3: postal_code, 4: country}}
      - {segment: REF, as: references, max: 1000, elements: {1: kind required, 2: value, 3: description}}
      - {segment: TD5, ignore: only the route of the whole order is read}
  - loop: lines
    required: true
    max: 100000
    segments:
      - segment: PO1             # products come in pairs of a kind and a number, e.g. VP, the number at the vendor
        elements:
          {1: number, 2: quantity number required, 3: unit, 4: price number, 5: price_code, 6: product_kind, 7: product, 8: product_kind_2,
           9: product_2, 10: product_kind_3, 11: product_3}
      - {segment: CUR, elements: {1: currency_of, 2: currency}}
      - {segment: CTP, as: prices, max: 25, elements: {1: trade, 2: kind, 3: price number, 4: quantity number, 5.1: unit, 6: factor_kind, 7: factor number,
          11: per number}}           # e.g. for retail
      - {segment: PID, as: descriptions, max: 1000, elements: {4: code, 5: text}}
      - {segment: PO4, as: packs, max: 100, elements: {1: units number, 14: inner_units number}}
      - {segment: REF, as: references, max: 1000, elements: {1: kind required, 2: value, 3: description}}
      - segment: SAC                 # kind: A allowance, C charge, N neither
        as: charges
        max: 25
        elements:
          {1: kind required, 2: code, 3: agency, 4: agency_code, 5: amount n2, 6: percent_of, 7: percent number, 8: rate number, 9: unit,
           10: quantity number, 12: handling, 13: reference, 15: description}
        compute:                     # only what is off the invoice (02) or paid by the customer (06) changes the total
          _sign: >-                  # H850 is a tax, which is no part of a net amount
            item.kind == 'N' || default(item.code, '') == 'H850' || default(item.handling, '02') in ['01', '03', '04', '05', '15'] ? 0
            : item.kind == 'A' ? -1 : 1
          _given: >-                 # a quantity in DO is the amount that a percentage applies to
            has(item.amount) ? item.amount : !has(item.quantity) ? null : has(item.rate) ? item.rate * item.quantity
            : has(item.percent) && default(item.unit, '') == 'DO' ? item.percent * item.quantity / 100 : null
          _fixed: "item._sign * (item.kind == 'A' ? abs(default(item._given, 0)) : default(item._given, 0))"
          _rate: "has(item._given) ? 0 : item._sign * abs(default(item.rate, 0))"
          _percent: "has(item._given) || has(item.rate) ? 0 : item._sign * abs(default(item.percent, 0))"
        must:
          it must be clear whether it changes the total: "item._sign == 0 || (item.kind in ['A', 'C'] && default(item.handling, '02') in ['02', '06'])"
      - ITD
      - segment: SDQ                 # how the quantity is divided among places
        as: destinations
        max: 500
        elements:
          {1: unit, 2: place_kind, 3: place, 4: quantity number, 5: place_2, 6: quantity_2 number, 7: place_3, 8: quantity_3 number, 9: place_4,
           10: quantity_4 number, 11: place_5, 12: quantity_5 number, 13: place_6, 14: quantity_6 number, 15: place_7, 16: quantity_7 number,
           17: place_8, 18: quantity_8 number, 19: place_9, 20: quantity_9 number, 21: place_10, 22: quantity_10 number}
        compute:
          _quantity: >-
            default(item.quantity, 0) + default(item.quantity_2, 0) + default(item.quantity_3, 0) + default(item.quantity_4, 0)
            + default(item.quantity_5, 0) + default(item.quantity_6, 0) + default(item.quantity_7, 0) + default(item.quantity_8, 0)
            + default(item.quantity_9, 0) + default(item.quantity_10, 0)
      - {segment: DTM, as: dates, max: 10, elements: {1: kind required, 2: date date, 3: time time, 5: period_kind, 6: period}}
      - {segment: TD5, ignore: only the route of the whole order is read}
      - {segment: MSG, as: remarks, max: 1000, elements: {1: text required}}
      - segment: TXI                 # relation: A added to the total, I included in the prices, O for information
        as: taxes
        max: 10
        elements: {1: kind required, 2: amount number, 3: percent number, 7: relation, 8: base number}
        compute: {_added: "default(item.relation, 'A') == 'A' ? default(item.amount, 0) : 0"}
      - {segment: SCH, as: schedule, max: 200, elements: {1: quantity number required, 2: unit, 5: date_kind, 6: date date, 7: time time}}
      - loop: notes
        max: 1000
        segments:
          - {segment: N9, elements: {1: kind, 2: value, 3: text}}
          - {segment: DTM, ignore: the date of a note}
          - {segment: MSG, as: lines, max: 1000, elements: {1: text required}}
          - {segment: MTX, as: texts, max: 1000, elements: {1: kind, 2: text, 3: text_2}}    # from version 005010
      - loop: parties
        max: 200
        segments:
          - {segment: N1, elements: {1: role required, 2: name, 3: code_kind, 4: code}}
          - {segment: N2, elements: {1: name_2, 2: name_3}}
          - {segment: N3, elements: {1: street, 2: street_2}}
          - {segment: N3, elements: {1: street_3, 2: street_4}}
          - {segment: N4, elements: {1: city, 2: state, 3: postal_code, 4: country}}
          - {segment: REF, as: references, max: 1000, elements: {1: kind required, 2: value, 3: description}}
          - {segment: DTM, ignore: only the dates of the line are read}
          - SCH
          - {segment: TD5, ignore: only the route of the whole order is read}
      - loop: components             # relation: A its price is added to that of the line, I included, O for information
        max: 1000
        segments:
          - segment: SLN
            elements:
              {1: number, 3: relation, 4: quantity number, 5.1: unit, 6: price number, 7: price_code, 8: price_relation, 9: product_kind, 10: product}
          - {segment: PID, ignore: a component is known by its product}
          - {segment: DTM, ignore: only the dates of the line are read}
          - {segment: CTP, ignore: other prices of a component}
          - {segment: PO4, ignore: the packing of a component}
          - SAC
          - {loop: parties, max: 10, segments: [N1, N2, N3, N4, REF]}
        must:
          a component may not add to the price of its line: "default(item.price, 0) == 0 || coalesce(item.price_relation, item.relation, 'I') != 'A'"
      - {segment: AMT, elements: {1: "=1", 2: stated_amount number}}
    compute:
      # A trade discount: the price of the line is a list price, of which this share is paid (element 648, DIS).
      _factors: "item.prices.filter(one, has(one.factor) || has(one.factor_kind))"
      _discounted: >-
        size(item._factors) == 1 && default(item._factors[0].factor_kind, '') == 'DIS' && !has(item._factors[0].price) && has(item.price)
        && default(item._factors[0].factor, 0) > 0 && item._factors[0].factor <= 1 && !(default(item.price_code, '') in ['NT', 'NE'])
      _price: "item._discounted ? item.price * item._factors[0].factor : default(item.price, null)"
      # The number of pieces that the price is for, by the codes of element 639; 0 if it is for a unit of the quantity, whatever that is.
      _pieces: >-
        cel.bind(code, default(item.price_code, 'UM'), cel.bind(unit, default(item.unit, ''),
        default(item.price, 0) == 0 || item._discounted && code in ['SR', 'RE'] || code in ['UM', 'AP', 'AW', 'BD', 'CA', 'CP', 'CT', 'DI', 'DR', 'DS', 'ES', 'FX', 'NE', 'NT', 'PR', 'PV', 'QT',
          'ST', 'WH'] || code + unit in ['PPLB', 'PKKG', 'PGGR', 'POOZ', 'PFFT', 'PYYD', 'PLLT', 'MLML'] ? 0
        : code in ['PE', 'LE', 'QE', 'TE', 'WE'] ? 1 : code == 'PN' ? 10 : code in ['PD', 'LD', 'TD', 'WD'] ? 12
        : code in ['HP', 'LC', 'QH', 'TC', 'WC'] || code + unit == 'HFFT' ? 100
        : code in ['TP', 'LM', 'QS', 'TM', 'WM'] || code + unit == 'TFFT' ? 1000 : code == 'TT' ? 10000 : code == 'HT' ? 100000 : null))
      _per: "math.greatest(default(item._pieces, 1), 1)"
      _pack: >-                      # the number of pieces in a case
        cel.bind(sizes, distinct(item.packs.filter(one, has(one.units)).map(one, one.units * default(one.inner_units, 1))),
        size(sizes) == 1 && sizes[0] > 0 ? sizes[0] : null)
      _unit: "default(item._pieces, 0) == 0 ? 1 : default({'DZ': 12, 'GS': 144, 'HU': 100, 'TH': 1000}[default(item.unit, '')], 1)"
      _decimals: "decimals(default(document.currency, 'USD'))"
      _goods: "has(item.price) ? item.quantity * item._price * item._unit / item._per : null"
      # How many of each unit the line has, for an allowance or charge with a rate. A rate without a unit is unclear beside a price per hundred.
      _counts: >-
        size(item.charges) == 0 ? null : cel.bind(unit, default(item.unit, 'EA') == 'PC' ? 'EA' : default(item.unit, 'EA'), cel.bind(pieces,
        unit == 'CA' ? (has(item._pack) ? item.quantity * item._pack : null)
        : unit in ['EA', 'DZ', 'GS', 'HU', 'TH'] ? item.quantity * {'EA': 1, 'DZ': 12, 'GS': 144, 'HU': 100, 'TH': 1000}[unit] : null,
        {'': item._unit == item._per ? item.quantity : null, 'EA': pieces, 'PC': pieces,
        'CA': pieces != null && has(item._pack) ? pieces * 1.0 / item._pack : null}))
      _rated: >-
        item.charges.filter(one, one._rate != 0).map(one, has(one.unit) && one.unit == default(item.unit, '') ? one._rate * item.quantity
        : cel.bind(count, default(item._counts[default(one.unit, '')], null), count == null ? null : one._rate * count))
      _exact: >-
        !has(item._goods) || null in item._rated ? null
        : item._goods + sum(item._rated) + sum(item.charges.map(one, one._fixed + one._percent * item._goods / 100))
      amount: "has(item._exact) ? round(item._exact, item._decimals) : null"
      _rounded: "has(item._exact) && item.amount != item._exact ? 1 : 0"
      _charges: "size(item.charges.filter(one, one._sign != 0))"
      _value: "has(item._goods) ? round(item._goods, item._decimals) : null"
      _tax: "sum(item.taxes.map(one, one._added))"
      quoted: "has(item.price) && (has(item.price_code) || item._discounted) ? {'price': item.price, 'code': default(item.price_code, '')} : null"
      price: >-
        !has(item.price) ? null : item._unit == item._per ? item._price
        : cel.bind(each, item._price * item._unit / item._per, each == round(each, 9) ? each : round(each, 9))
      price_code: "null"
    must:
      the basis of the price (PO1, element 5) must be a known one that fits the unit of the quantity, and no retail price: has(item._pieces)
      a multiplier (CTP, elements 6 and 7) must be the only one, and a discount (DIS) on the price of its line: "size(item._factors) == 0 || item._discounted"
      a price by the piece (PO1, element 5) needs a quantity in pieces, not in packs: >-
        item._pieces == 0 || item._unit > 1 || default(item.unit, 'EA') in ['EA', 'PC']
        || (has(item._pack) ? item._pack == 1 : item.unit in ['UN', 'HR'] || item._pieces > 1 && item.unit in ['FT', 'YD', 'MR', 'SF', 'LB', 'KG', 'GA', 'LT'])
      a line must be in the currency of the document: "!has(item.currency) || item.currency == default(document.currency, '')"
      the rate of an allowance or charge (SAC) must be for the unit of the quantity, or for pieces or cases of a known size (PO4): "!(null in item._rated)"
      the base of a percentage (SAC, element 6) must be 3, 5, 6, B or C, 1 without other prices, or 2, 4 or 7 without other charges: >-
        item.charges.all(one, one._percent == 0 || default(one.percent_of, '3') in ['3', '5', '6', 'B', 'C'] || one.percent_of == '1' && size(item.prices) == 0
        || one.percent_of in ['2', '4', '7'] && item._charges == 1)
      a net price (CTP NET) must be the price of its line (PO1): >-
        !has(item.price) || size(item.charges) > 0 || item.prices.all(one, default(one.kind, '') != 'NET' || !has(one.price)
        || default(one.unit, default(item.unit, '')) != default(item.unit, '') || one.price == (item._discounted ? item._price : default(item.quoted.price, item.price)))
      quantities for places (SDQ) and dates (SCH) must be in the unit of their line: >-
        cel.bind(unit, default(item.unit, 'EA'), (item.destinations + item.schedule).all(one, default(one.unit, unit) == unit
        || unit in ['EA', 'PC'] && one.unit in ['EA', 'PC']))
      the quantities for places (SDQ) must add up to the ordered one: >-
        size(item.destinations) == 0 || sum(item.destinations.map(one, one._quantity)) == item.quantity
      # A schedule may be given twice, with two kinds of dates, such as shipping and delivery.
      the scheduled quantities (SCH) must add up to the ordered one: >-
        size(item.schedule) == 0 || cel.bind(total, sum(item.schedule.map(one, one.quantity)), cel.bind(kind, default(item.schedule[0].date_kind, ''),
        total == 2 * item.quantity && sum(item.schedule.filter(one, default(one.date_kind, '') == kind).map(one, one.quantity)) == item.quantity
        || total == item.quantity))
      a percentage (SAC) must be for the whole quantity of its line: >-
        item.charges.all(one, one._percent == 0 || !has(one.quantity)
        || default(one.unit, default(item.unit, '')) == default(item.unit, '') && one.quantity == item.quantity)
      several allowances or charges in percent need their amounts: "size(item.charges.filter(one, one._percent != 0)) <= 1"
      the amount of a line (AMT) must be what its quantity and price give: >-
        !has(item.stated_amount) || !has(item._exact) || item.stated_amount == round(item._goods, item._decimals)
        || abs(item.stated_amount - item.amount) <= item._rounded * from_minor(1, default(document.currency, 'USD')).amount
  - {segment: CTT, elements: {1: {name: line_count number, counts: lines}, 2: hash_total number}}
  - {segment: AMT, as: totals, max: 5, elements: {1: kind, 2: amount number}}

compute:
  _decimals: "decimals(default(document.currency, 'USD'))"
  lines_total: {sums: lines.amount}
  _exact: "has(item.lines_total) ? item.lines_total + sum(item.charges.map(one, one._fixed + one._percent * item.lines_total / 100)) : null"
  net_total: "has(item._exact) ? round(item._exact, item._decimals) : null"
  _line_tax: {sums: lines._tax}
  _goods: {sums: lines._value}      # GV, the gross value, may be before the allowances of the lines
  _tax: "item.taxes.exists(one, has(one.amount)) ? sum(item.taxes.map(one, one._added)) : item._line_tax"
  _rounded: {sums: lines._rounded}
  _charges: "size(item.charges.filter(one, one._sign != 0))"
  # Partners round in different ways, so each amount that had to be rounded may differ by one of the currency's smallest unit.
  _slack: "(item._rounded + (has(item._exact) && item.net_total != item._exact ? 1 : 0)) * from_minor(1, default(item.currency, 'USD')).amount"
  _quantity: {sums: lines.quantity}
  _hash: {hashes: lines.quantity}
  _wrong: >-                     # the first total that is off by more than rounding
    !has(item.net_total) ? null : default((item.totals + item.amounts).filter(one, has(one.amount)
    && abs(one.amount - item.lines_total) > item._slack && (default(one.kind, '') != 'GV' || abs(one.amount - item._goods) > item._slack)
    && abs(one.amount - item.net_total - item._tax) > item._slack && abs(one.amount - item.net_total) > item._slack
    && default(one.kind, '') in ['TT', 'GV', 'N', '1', '5'])[0].amount, null)
  _stated: "default((item.totals + item.amounts).filter(one, default(one.kind, '') == 'TT')[0].amount, null)"
must:
  two totals (AMT TT) must agree: >-
    (item.totals + item.amounts).all(one, default(one.kind, '') != 'TT' || default(one.amount, null) == default(item._stated, null))
  the hash total (CTT) must be that of the quantities: >-
    !has(item.hash_total) || !has(item._hash) || item.hash_total == item._quantity || item.hash_total == item._hash
  several allowances or charges in percent need their amounts: "size(item.charges.filter(one, one._percent != 0)) <= 1"
  an allowance or charge with a rate needs its quantity or amount: "item.charges.all(one, one._rate == 0)"
  a percentage (SAC) for a quantity needs its amount: "item.charges.all(one, one._percent == 0 || !has(one.quantity))"
  the base of a percentage (SAC, element 6) must be 1, 3, 5, 6 or D, or 2, 4 or 7 without other charges: >-
    item.charges.all(one, one._percent == 0 || default(one.percent_of, '3') in ['1', '3', '5', '6', 'D']
    || one.percent_of in ['2', '4', '7'] && item._charges == 1)
  an amount (AMT) must be of a known kind, which is TT, GV, N, 1 or 5: >-
    (item.totals + item.amounts).all(one, default(one.kind, '') in ['TT', 'GV', 'N', '1', '5'] || default(one.amount, 0) == 0)
  the total (AMT) must be what the lines add up to, with or without charges and taxes: "!has(item._wrong) || item._wrong == item.net_total"
