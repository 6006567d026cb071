tables:
  quickbooks: {name: text, value?: code, meaning?: text}
  quickbooks_taxes: {country?: country, rate: rate, supply?: [home, reverse_charge, export], code: code}
