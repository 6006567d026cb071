package: certinia
version: 2
kind: system
about: Certinia Revenue Management spreads the revenue of subscriptions over their months.
fills: [revenue]

settings:
  template:
    about: The name of the recognition template. Its method must be Equal Split, and its calculation type Days.
    type: text
    default: Syncline

changes:
  - version: 2
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 2
    note: It defers credits that name no product, write-offs and recoveries.
  - version: 1
    note: The first version.
