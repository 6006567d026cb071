tables:
  smtp: {name: text, value?: code, meaning?: text}
