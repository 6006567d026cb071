tables:
  netsuite_customers: {name: text, value?: code, meaning?: text}
