tables:
  xero: {name: text, value?: code, meaning?: text}
  xero_taxes: {country: country, rate: rate, code: code}
