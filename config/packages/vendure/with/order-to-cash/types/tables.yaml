tables:
  vendure: {name: text, value?: code, meaning?: text}
  vendure_payment_methods: {code: code, arrives: [bank, carrier, shop], meaning?: text}
