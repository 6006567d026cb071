# Mails what waits for a decision to the address in the setting `notify`, and reminds daily. For a channel or an address for each team, write
# a file of your own instead (docs/exceptions.md#notifications).
notices:
  call: smtp.send
  with: {from: notify(), to: notify(), subject: notice.title, text: notice.text}
  to: everybody
  wait: 5m
  remind: 1d
