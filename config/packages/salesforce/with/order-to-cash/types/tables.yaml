tables:
  salesforce_countries: {name: text, code: country}
