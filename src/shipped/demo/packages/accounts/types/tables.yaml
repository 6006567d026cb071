tables:
  accounts_taxes: {country?: country, rate: rate, supply?: [home, reverse_charge, export], code: code}
