tables:
  tryton_purchase_taxes: {country: country, rate: rate, code: code}
