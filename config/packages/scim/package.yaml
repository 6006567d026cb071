package: scim
version: 1
kind: system
about: Accounts in a directory that speaks SCIM 2.0.
fills: [directory]

changes:
  - version: 1
    note: The first version.
