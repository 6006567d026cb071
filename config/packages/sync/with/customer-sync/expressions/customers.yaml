# Names and addresses.

expressions:
  # The last word is the last name, so that joining the two gives the name again.
  first_name(name): "name.trim().contains(' ') ? name.trim().substring(0, name.trim().lastIndexOf(' ')) : ''"
  last_name(name): "last(name.trim().split(' '))"
  join_names(first, last): "to_text([to_text(first), to_text(last)].filter(part, part != null).join(' '))"

  # A guess, for systems that ask whether a new customer is a company.
  is_company(input): >-
    default(input.tax_id, '') != '' || input.name.lower().replace('.', '')
    .matches('[ ,](ab|ag|aps|as|bv|co|company|corp|corporation|gbr|gmbh|inc|kg|limited|llc|llp|ltd|nv|ohg|oy|plc|sa|sarl|sas|se|sl|spa|srl|ug)$')

  address_members(): "['street', 'city', 'postal_code', 'country']"
  has_address(input): "address_members().exists(member, default(input[member], '') != '')"
  to_address(street, city, postal_code, country): >-
    {'street': to_text(street), 'city': to_text(city), 'postal_code': to_text(postal_code), 'country': to_country(to_text(country))}

  # Some systems take any text as a country. One that tables/countries.csv lacks is passed on, and a system that wants a code refuses it.
  to_country(text): >-
    text == null ? null : default(lookup('countries', text.lower(), 'code'), size(text) == 2 ? text.upper() : text)
