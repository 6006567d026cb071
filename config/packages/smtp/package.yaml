package: smtp
version: 2
kind: system
about: Email to customers through your mail server.
fills: [mail]

changes:
  - version: 2
    note: It can be used twice, under different names.
