tables:
  netsuite_items: {name: text, value?: code, meaning?: text}
