# What `syncline connectors check avalara` asks the account.

extends: avalara

checks:
  company:
    call: find_company
    expect:
      - that: "result.companies.exists(company, company.isActive)"
        else: "'there is no active company with the code ' + lookup('avalara', 'company', 'value')"
    fix: Write the code of an active company into tables/avalara.csv.

  address:
    expect:
      - that: "avalara_origin().country != null && avalara_origin().postal_code != null"
        else: "'the address from which you ship is missing'"
    fix: Write it into tables/avalara.csv.
