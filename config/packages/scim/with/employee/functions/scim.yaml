# Conversions between accounts and SCIM's users.

functions:
  scim_enterprise:
    returns: text
    is: "'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User'"

  # A filter for the users that have any of these attributes and values. A value is a JSON string (RFC 7644, 3.4.2.2).
  scim_filter:
    takes: {terms: list}
    returns: text
    is: "terms.map(term, term[0] + ' eq ' + regex.replace(string([term[1]]), '^.|.$', '')).join(' or ')"
    examples:
      - {terms: [[displayName, 'Ada "A" B'], [userName, ada]], is: 'displayName eq "Ada \"A\" B" or userName eq "ada"'}

  # A user that does not say otherwise can sign in.
  scim_account:
    takes: {user: scim_user}
    returns: directory_account
    let:
      emails: "default(user.emails, []).filter(one, has(one.value))"
    is:
      id: user.id
      user_name: user.userName
      active: "default(user.active, true)"
      external_id: "or_null(default(user.externalId, null))"
      addresses: "emails.map(one, one.value)"
      profile:
        name: "coalesce(user.displayName, user.name.formatted, null)"
        given_name?: user.name.givenName
        family_name?: user.name.familyName
        email: "default(emails.filter(one, default(one.type, '') == 'work')[0].value, null)"
        title?: user.title
        department: "default(user[scim_enterprise()].department, null)"

  scim_user:
    takes: {external_id: text, user_name: text, profile: account_profile}
    returns: map
    let:
      core:
        schemas: "['urn:ietf:params:scim:schemas:core:2.0:User', scim_enterprise()]"
        externalId: external_id
        userName: user_name
        active: false
        displayName?: profile.name
        name: {formatted?: profile.name, givenName?: profile.given_name, familyName?: profile.family_name}
        emails: "scim_with_work_email([], default(profile.email, null))"
        title?: profile.title
    is: "merge(core, has(profile.department) ? {scim_enterprise(): {'department': profile.department}} : {})"

  scim_with_work_email:
    takes: {emails: list, email?: text}
    returns: list
    let:
      others: "emails.filter(one, default(one.type, '') != 'work' && default(one.value, '').lower() != default(email, '').lower())"
    is: "email == null ? others : [{'type': 'work', 'value': email, 'primary': !others.exists(one, default(one.primary, false))}] + others"

  # Replaces each of `names` by its value, or removes it if it has none.
  scim_operations:
    takes: {names: [text], values: map}
    returns: list
    let:
      paths:
        name: "'displayName'"
        given_name: "'name.givenName'"
        family_name: "'name.familyName'"
        email: "'emails'"
        title: "'title'"
        department: "scim_enterprise() + ':department'"
        manager: "scim_enterprise() + ':manager'"
        user_name: "'userName'"
        external_id: "'externalId'"
    is: >-
      names.map(name, default(values[name], []) == [] ? {'op': 'remove', 'path': paths[name]} : {'op': 'replace', 'path': paths[name], 'value': values[name]})
      + ('name' in names ? [{'op': 'replace', 'path': 'name.formatted', 'value': values.name}] : [])
