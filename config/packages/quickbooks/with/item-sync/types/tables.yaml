tables:
  quickbooks_items: {name: text, value?: code, meaning?: text}
