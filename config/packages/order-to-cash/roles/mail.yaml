# Email to customers: the link for paying an invoice, and reminders. Without this role, Syncline writes to no customer.

role: mail

operations:
  write_customer:
    input: {to: text, subject: text, text: text}
    returns: {}

# With `--set to=…`, your own address.
verify:
  sample: {}
  steps:
    written:
      when: "has(input.to)"
      call: write_customer
      with: {to: input.to, subject: "'Test of the connector'", text: input.run}
