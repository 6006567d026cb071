tables:
  tryton_items: {name: text, value?: code, meaning?: text}
