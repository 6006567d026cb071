tables:
  avalara: {name: text, value?: code, meaning?: text}
