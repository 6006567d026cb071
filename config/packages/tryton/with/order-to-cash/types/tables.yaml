tables:
  tryton: {name: text, value?: code, meaning?: text}
  tryton_taxes: {country?: country, rate: rate, supply?: [home, reverse_charge, export], code: code}
