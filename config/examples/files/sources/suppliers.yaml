# Invoices by mail. Each mail is a message, and each PDF in it becomes an invoice. The mail is then moved to `Archive`.

source: suppliers
title: Invoices by mail
owner: {team: purchasing, escalate: "#purchasing"}
watch: {connector: mailbox, mailbox: INBOX, every: 5s}

messages:
  mail:
    require:
      the sender must have passed DMARC: body.authenticated      # anyone can write any address into `From`
      the mail must have a PDF: "body.attachments.exists(file, file.type == 'application/pdf')"
    send:
      - each: body.attachments
        as: file
        where: "file.type == 'application/pdf'"
        send:
          - event: supplier_invoice.received
            to: {process: supplier_invoice, key: file.blob}      # the hash of the PDF: a reminder with the same PDF is no second invoice
            map: {supplier: body.from, subject: body.subject, document: file}
