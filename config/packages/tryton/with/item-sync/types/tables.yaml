tables:
  tryton_items: {name: text, value?: code, meaning?: text}
  tryton_units: {unit: text, name: text}
