tables:
  items: {name: text, value?: code, meaning?: text}
