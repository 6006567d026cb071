# Mails to customers, through your mail server. Write the sender into tables/smtp.csv.
#
# A mail server cannot be asked whether it has a mail, so after a lost answer the mail is sent again, with the same Message-ID.
# A test sends through a small server of its own (tests/systems/described/test_smtp.py). Not checked: any provider's server.

extends: smtp

operations:
  write_customer:
    steps:
      sender:
        expect:
          - that: "!lookup('smtp', 'from', 'value').contains('@example.com')"
            else: "'tables/smtp.csv still has the example as the sender: write your own address there'"
      sent:
        call: send
        with: {from: "lookup('smtp', 'from', 'value')", to: input.to, subject: input.subject, text: input.text}
    result: {}

checks:
  sender:
    expect: [{that: "!lookup('smtp', 'from', 'value').contains('@example.com')", else: "'the sender is still the example'"}]
    fix: Write your own address into tables/smtp.csv.
