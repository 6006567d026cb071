package: scim
version: 2
kind: system
about: Accounts in a directory that speaks SCIM 2.0.
fills: [directory]

changes:
  - version: 2
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 1
    note: The first version.
