package: smtp
version: 2
kind: system
about: Email to customers through your mail server.
fills: [mail]

settings:
  notify:
    about: The address that is told when something waits for a decision. Leave it empty if you have a file in notices/.
    type: text
    default: ""

changes:
  - version: 2
    note: It can be used twice, under different names.
  - version: 2
    note: The setting `notify` mails what waits for a decision.
