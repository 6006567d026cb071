tables:
  hubspot_countries: {name: text, code: country}
