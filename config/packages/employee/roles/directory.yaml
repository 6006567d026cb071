# The directory that decides who can sign in.
#
# Syncline's `external_id` marks an account as that of one employee. It is written only where an account has none, or one of Syncline's.

role: directory

operations:
  # Returns the accounts that have one of these external ids, this address as their user name or email address, this user name, or one of
  # these names.
  find_accounts:
    input: {external_ids: [text], email?: text, user_name?: text, names: [text]}
    returns: {accounts: [directory_account]}

  # Creates one that is switched off, unless there is one with this external id. Returns none if another has the user name.
  create_account:
    input: {external_id: text, user_name: text, profile: account_profile}
    returns: {account?: directory_account}

  # Writes the members of `profile` that `changed` names, and removes those of them that it lacks. Writes nothing if the user name is `taken`.
  # Leaves the manager as it is if the directory `lacks_manager`.
  update_account:
    input: {id: text, profile: account_profile, changed: [text], user_name?: text, external_id?: text}
    returns: {taken: bool, lacks_manager: bool}

  # An account that does not exist is `gone`.
  set_active:
    input: {id: text, active: bool}
    returns: {active: bool, gone: bool}

  read_account:
    input: {id: text}
    returns: {account?: directory_account}

  # Lists all accounts. The first cursor is 1, and so is `next` after the last page.
  list_accounts:
    input: {cursor: any, page?: number}
    returns: {accounts: [{account: directory_account, read_at: text}], next: any, more: bool}

# `syncline connectors verify` runs these steps. They leave an account that is switched off.
verify:
  steps:
    profile: {result: {name: "'Syncline test ' + input.run", email: "input.run.lower() + '@example.com'", department: "'Tests'"}}
    created:
      call: create_account
      with: {external_id: input.run, user_name: steps.profile.email, profile: steps.profile}
      expect: [{that: "has(result.account) && !result.account.active", else: "'the new account is missing, or switched on'"}]
    changed: {call: update_account, with: {id: steps.created.account.id, profile: {title: "'Tester'"}, changed: "['title', 'department']"}}
    switched_on: {call: set_active, with: {id: steps.created.account.id, active: true}}
    found:
      call: find_accounts
      with: {external_ids: "[]", email: steps.profile.email, names: "[]"}
      expect:
        - that: "result.accounts.map(one, [one.active, default(one.profile.title, ''), has(one.profile.department)]) == [[true, 'Tester', false]]"
          else: "'the account is not found by its address, or lacks its changes'"
    switched_off: {call: set_active, with: {id: steps.created.account.id, active: false}}
    read:
      call: read_account
      with: {id: steps.created.account.id}
      expect: [{that: "!result.account.active", else: "'the account is still switched on'"}]
