# The accounts of employees. Syncline writes a user's name, work address, title, department and manager, and whether it is active.

extends: scim

operations:
  find_accounts:
    steps:
      terms:
        result: >-
          input.external_ids.map(id, ['externalId', id]) + input.names.map(name, ['displayName', name])
          + (has(input.email) ? [['userName', input.email], ['emails.value', input.email]] : []) + (has(input.user_name) ? [['userName', input.user_name]] : [])
      found:
        call: search
        with: {filter: scim_filter(steps.terms)}
        expect: [{that: "result.total <= size(result.users)", else: "'more accounts have this name or address than fit a page'"}]
    result: {accounts: "steps.found.users.map(user, scim_account(user))"}

  create_account:
    steps:
      found: {call: search, with: {filter: "scim_filter([['externalId', input.external_id]])"}, result: "default(result.users[0], null)"}
      created: {unless: "steps.found != null", call: create, with: {user: "scim_user(input.external_id, input.user_name, input.profile)"}}
      user: {result: "coalesce(steps.found, steps.created.user, null)"}
    result: {account: "steps.user == null ? null : scim_account(steps.user)"}

  update_account:
    steps:
      # Its other addresses stay.
      emails:
        when: "'email' in input.changed"
        call: read
        with: {id: input.id}
        result: "scim_with_work_email(default(result.user.emails, []), default(input.profile.email, null))"
      managers:
        when: "'manager' in input.changed && has(input.profile.manager)"
        call: search
        with: {filter: "scim_filter([['userName', input.profile.manager], ['emails.value', input.profile.manager]])"}
        result: result.users
      lacks_manager: {result: "steps.managers != null && size(steps.managers) != 1"}
      values:
        result:
          email: steps.emails
          manager: "steps.managers == null || steps.lacks_manager ? null : {'value': steps.managers[0].id}"
          user_name?: input.user_name
          external_id?: input.external_id
      names: {result: "input.changed.filter(name, name != 'manager' || !steps.lacks_manager) + ['user_name', 'external_id'].filter(name, name in steps.values)"}
      patched:
        when: "size(steps.names) > 0"
        call: patch
        with: {id: input.id, operations: "scim_operations(steps.names, merge(input.profile, steps.values))"}
        expect: [{that: "result.status != 'gone'", else: "'the directory no longer has the account'"}]
    result: {taken: "default(steps.patched.status, '') == 'taken'", lacks_manager: steps.lacks_manager}

  set_active:
    steps:
      patched: {call: patch, with: {id: input.id, operations: "[{'op': 'replace', 'path': 'active', 'value': input.active}]"}}
      read:
        when: "steps.patched.status != 'gone'"
        call: read
        with: {id: input.id}
        expect: [{that: "result.user == null || scim_account(result.user).active == input.active", else: "'the directory has not kept the change'"}]
    result: {active: input.active, gone: "default(steps.read.user, null) == null"}

  read_account:
    steps:
      found: {call: read, with: {id: input.id}}
    result: {account: "steps.found.user == null ? null : scim_account(steps.found.user)"}

  # An account that moves between two pages is in the next list.
  list_accounts:
    steps:
      page: {call: search, with: {first: input.cursor}}
      next: {result: "int(input.cursor) + size(steps.page.users)"}
      more: {result: "size(steps.page.users) > 0 && steps.next <= steps.page.total"}
    result:
      accounts: "steps.page.users.map(user, {'account': scim_account(user), 'read_at': string(now)})"
      next: "steps.more ? steps.next : 1"
      more: steps.more
