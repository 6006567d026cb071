# A ticket is an issue whose title ends with its reference in brackets, which must stay there.

extends: roundup

operations:
  open_ticket:
    steps:
      mark: {result: "'[' + input.reference + ']'"}
      found:
        call: search
        with: {title: steps.mark}
        result: "result.issues.filter(one, one.title.contains(steps.mark) && default(one.status.name, '') != 'resolved')"
      message: {unless: "size(steps.found) > 0", call: create_message, with: {text: input.text}}
      created:
        unless: "size(steps.found) > 0"
        call: create
        with: {values: {title: "input.title + ' ' + steps.mark", priority: priority(), messages: "[steps.message.id]"}}
    result: {id: "coalesce(steps.created.id, steps.found[0].id)"}

  close_ticket:
    steps:
      issue: {call: read, with: {kind: "'issue'", id: input.id}}
      is_closed: {result: "default(steps.issue.values.status.name, '') == 'resolved'"}
      message: {unless: steps.is_closed, call: create_message, with: {text: input.text}}
      closed:
        unless: steps.is_closed
        call: change
        with:
          kind: "'issue'"
          id: input.id
          etag: steps.issue.etag
          values: {status: "'resolved'", messages: "steps.issue.values.messages.map(one, one.id) + [steps.message.id]"}
    result: {}
