# Names and addresses.

functions:
  # The last word is the last name, so that joining the two gives the name again.
  first_name:
    takes: {name: text}
    returns: text
    let: {whole: name.trim()}
    is: "whole.contains(' ') ? whole.substring(0, whole.lastIndexOf(' ')) : ''"
    examples:
      - {name: "Acme Tools Ltd ", is: Acme Tools}
      - {name: Acme, is: ""}

  last_name:
    takes: {name: text}
    returns: text
    is: "last(name.trim().split(' '))"
    examples:
      - {name: "Acme Tools Ltd ", is: Ltd}

  join_names:
    takes: {first: any, last: any}
    returns?: text
    is: "to_text([to_text(first), to_text(last)].filter(part, part != null).join(' '))"
    examples:
      - {first: Acme Tools, last: Ltd, is: Acme Tools Ltd}
      - {first: null, last: "", is: null}

  # A guess, for systems that ask whether a new customer is a company.
  is_company:
    takes: {input: {name: text, tax_id?: text}}
    returns: bool
    is: >-
      default(input.tax_id, '') != '' || input.name.lower().replace('.', '')
      .matches('[ ,](ab|ag|aps|as|bv|co|company|corp|corporation|gbr|gmbh|inc|kg|limited|llc|llp|ltd|nv|ohg|oy|plc|sa|sarl|sas|se|sl|spa|srl|ug)$')
    examples:
      - {input: {name: Acme B.V.}, is: true}
      - {input: {name: Acme, tax_id: DE123456789}, is: true}
      - {input: {name: Acme}, is: false}

  address_members:
    returns: [text]
    is: "['street', 'city', 'postal_code', 'country']"

  has_address:
    takes: {input: {street?: text, city?: text, postal_code?: text, country?: text}}
    returns: bool
    is: "address_members().exists(member, default(input[member], '') != '')"
    examples:
      - {input: {city: Hamburg}, is: true}
      - {input: {street: ""}, is: false}

  # An empty part is null, not absent, so that it is cleared in the other systems.
  to_address:
    takes: {street: any, city: any, postal_code: any, country: any}
    returns: {street?: text, city?: text, postal_code?: text, country?: text}
    is:
      street: to_text(street)
      city: to_text(city)
      postal_code: to_text(postal_code)
      country: to_country(to_text(country))
    examples:
      - {street: false, city: " Hamburg", postal_code: "20457", country: de, is: {city: Hamburg, postal_code: "20457", country: DE}}

  # Some systems take any text as a country. One that tables/countries.csv lacks is passed on, and a system that wants a code refuses it.
  to_country:
    takes: {text?: text}
    returns?: text
    is: "text == null ? null : default(lookup('countries', text.lower(), 'code'), size(text) == 2 ? text.upper() : text)"
    examples:
      - {text: Österreich, is: AT}
      - {text: fr, is: FR}
      - {text: Atlantis, is: Atlantis}

  join_street:
    takes: {first: any, second: any}
    returns?: text
    is: "to_text([to_text(first), to_text(second)].filter(line, line != null).join('\\n'))"
    examples:
      - {first: c/o Hub 4, second: Torstrasse 9, is: "c/o Hub 4\nTorstrasse 9"}
      - {first: false, second: "", is: null}

  # `names` are those of the row's two lines of the street, its city, postal code and country. It may lack each.
  pick_address:
    takes: {row: any, names: [text]}
    returns: {street?: text, city?: text, postal_code?: text, country?: text}
    let:
      cells: "names.map(name, default(row[name], null))"
    is: "to_address(join_street(cells[0], cells[1]), cells[2], cells[3], cells[4])"

  # For a system with two lines: gives an input or an address the members `street` and `street2`.
  split_street:
    takes: {input: map}
    returns: map
    let:
      lines: "default(input.street, '').split('\\n').map(line, line.trim())"
      changed: "'street' in default(input.changed, []) ? {'changed': input.changed + ['street2']} : {}"
    is: "merge(merge(input, changed), {'street': lines[0], 'street2': lines.transformList(i, line, i > 0, line).join(', ')})"
    examples:
      - {input: {street: "A\nB\nC", changed: [street]}, is: {street: A, street2: "B, C", changed: [street, street2]}}

  # The name of a member has no full stop, so a contact's name has the leader U+2024 in its place.
  to_contacts:
    takes: {people: list, member: text}
    returns: map
    let:
      known: "people.filter(one, to_text(one.name) != null && to_text(one[member]) != null)"
      named: "index_by(known.map(one, {'name': to_contact_key(one.name), 'value': to_text(one[member])}), 'name')"
    is: "named.transformMap(name, same, same[0].value)"
    examples:
      - {people: [{name: Dr. Berg, email: a@b.example}, {name: Eva, email: false}], member: email, is: {"Dr\u2024 Berg": a@b.example}}

  to_contact_key:
    takes: {name: text}
    returns: text
    is: "name.trim().replace('.', '\\u2024')"

  to_contact_name:
    takes: {key: text}
    returns: text
    is: "key.replace('\\u2024', '.')"
