source: suppliers

cases:
  - name: rows as a spreadsheet saves them, and what could be misread
    file: suppliers.csv
    text: |
      id,name,status,country,account_number,valid_until
      007,Acme  Inc. ,Approved,us,0012345,31.01.2027
      8,Globex,active,US,,
      9,Initech,approved,US,1.23457E+11,
    then:
      - {to: supplier/007, data: {supplier: {name: Acme Inc., status: approved, country: US, account_number: "0012345", valid_until: "2027-01-31"}}}
      - {quarantined: "must say approved, blocked or ended"}
      - {quarantined: format the column as text}
