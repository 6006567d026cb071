tables:
  netsuite: {name: text, value?: code, meaning?: text}
  netsuite_taxes: {country?: country, rate: rate, supply?: [home, reverse_charge, export], code: code}
