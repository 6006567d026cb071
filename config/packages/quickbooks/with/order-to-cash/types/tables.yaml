tables:
  quickbooks: {name: text, value?: code, meaning?: text}
  quickbooks_taxes: {country: country, rate: rate, code: code}
