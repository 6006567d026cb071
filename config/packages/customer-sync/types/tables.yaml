tables:
  countries: {name: text, code: country}
