source: contacts
owner: {team: performance, escalate: "#performance"}
batch: {message: contact}
messages:
  contact:
    send:
      - event: contact.made
        to: {process: contact, key: body.key}
        map: {name: body.name, email: body.email, note: body.note, of: body.of}
