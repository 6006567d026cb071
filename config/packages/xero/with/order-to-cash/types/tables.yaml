tables:
  xero: {name: text, value?: code, meaning?: text}
  xero_taxes: {country?: country, rate: rate, supply?: [home, reverse_charge, export], code: code}
